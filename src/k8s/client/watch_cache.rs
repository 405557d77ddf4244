//! The watch cache for one kind of object. It also records the responses to baoctl's own reads and
//! writes, so that a lagging watch does not return an older version of those objects.

use std::{collections::BTreeMap, rc::Rc};

use kube::{ResourceExt, runtime::watcher::Event};

use super::wire::revision;

/// The objects that the watch delivered, by name. If a response to one of baoctl's own requests had
/// a newer version of an object, reads return that version.
#[derive(Debug)]
#[expect(clippy::struct_excessive_bools, reason = "independent facts")]
pub(crate) struct LocalCopy<K> {
    objects: BTreeMap<String, Rc<K>>,
    /// The objects that the watch's initial list has delivered so far. They replace `objects` when
    /// the list is complete.
    incoming: BTreeMap<String, Rc<K>>,
    /// Whether the watch's initial list is complete and the watch has not failed since.
    synced: bool,
    /// Whether a direct read found that a cached object is deleted. If so, the cache is not used
    /// until the watch delivers another change or completes a list.
    doubted: bool,
    /// Whether every resourceVersion seen so far was a number. If not, versions cannot be compared
    /// and the cache is not used.
    comparable: bool,
    /// The highest resourceVersion the watch delivered.
    newest: u64,
    /// The result of baoctl's own list request, with the resourceVersion of the list.
    listed: Option<(u64, BTreeMap<String, Rc<K>>)>,
    /// Whether `listed` was read before the watch's initial list began.
    listed_before: bool,
    /// Objects from responses to baoctl's own reads and writes, with their resourceVersions. An
    /// entry can be older than the watch's copy, so compare the versions before using it.
    newer: BTreeMap<String, (u64, Rc<K>)>,
}

impl<K> Default for LocalCopy<K> {
    fn default() -> Self {
        Self {
            objects: BTreeMap::new(),
            incoming: BTreeMap::new(),
            synced: false,
            doubted: false,
            comparable: true,
            newest: 0,
            listed: None,
            listed_before: false,
            newer: BTreeMap::new(),
        }
    }
}

impl<K: ResourceExt> LocalCopy<K> {
    /// Applies one watch event. Returns true if a reader could see a difference.
    pub(crate) fn apply(&mut self, event: Event<K>) -> bool {
        match event {
            Event::Init => {
                self.incoming.clear();
                self.listed_before = true;
                false
            }
            Event::InitApply(object) => {
                self.note(&object);
                self.incoming.insert(object.name_any(), Rc::new(object));
                false
            }
            Event::InitDone => {
                self.objects = std::mem::take(&mut self.incoming);
                // Discard the result of baoctl's own list request if it predates the watch's
                // initial list, which is then at least as new.
                if self.listed_before {
                    self.listed = None;
                }
                self.settle();
                true
            }
            Event::Apply(object) => {
                self.note(&object);
                let name = object.name_any();
                let version = |object: &K| revision(object.resource_version().as_deref());
                let held = self.objects.get(&name).and_then(|held| version(held));
                if held.is_none_or(|held| version(&object).is_none_or(|new| new >= held)) {
                    self.objects.insert(name, Rc::new(object));
                }
                self.settle();
                true
            }
            Event::Delete(object) => {
                self.note(&object);
                self.objects.remove(&object.name_any());
                self.settle();
                true
            }
        }
    }

    /// Marks the cache as unreliable until the next listing, after the watch has failed.
    pub(crate) fn lose(&mut self) {
        self.synced = false;
    }

    /// Records an object from the response to a read or a write.
    pub(crate) fn saw(&mut self, object: Rc<K>) {
        match revision(object.resource_version().as_deref()) {
            Some(version) => {
                self.newer.insert(object.name_any(), (version, object));
            }
            None => self.comparable = false,
        }
    }

    /// Records that a read did not find the object.
    pub(crate) fn found_gone(&mut self, name: &str) {
        let held = self.newer.remove(name).is_some() || self.objects.contains_key(name);
        // Distrust the cache only if it held the object. Missing objects are common: most clusters
        // have no StatefulSet for read replicas, so every direct read of it ends here.
        self.doubted |= held;
    }

    /// Records the result of a list request, which must use the same selector as the watch.
    pub(crate) fn saw_list(&mut self, version: Option<&str>, objects: &[Rc<K>]) {
        match revision(version) {
            Some(version) => {
                let objects = objects
                    .iter()
                    .map(|object| (object.name_any(), Rc::clone(object)))
                    .collect();
                self.listed = Some((version, objects));
                self.listed_before = false;
            }
            None => self.comparable = false,
        }
    }

    /// Returns all objects, or `None` if the cache is unreliable.
    pub(crate) fn list(&self) -> Option<Vec<Rc<K>>> {
        if !self.is_current() {
            return None;
        }
        let (base_version, base) = match &self.listed {
            Some((version, objects)) if *version > self.newest => (*version, objects),
            _ => (self.newest, &self.objects),
        };
        let mut objects: BTreeMap<&String, &Rc<K>> = base.iter().collect();
        for (name, (version, object)) in &self.newer {
            if *version > base_version {
                objects.insert(name, object);
            }
        }
        Some(objects.into_values().cloned().collect())
    }

    /// Returns one object: `Some(None)` if it does not exist, or `None` if the cache is unreliable.
    #[expect(
        clippy::option_option,
        reason = "not knowing and knowing of none differ"
    )]
    pub(crate) fn get(&self, name: &str) -> Option<Option<Rc<K>>> {
        if !self.is_current() {
            return None;
        }
        let watched = self.objects.get(name);
        // A response can arrive after newer watch events, so compare the versions.
        let newer = self.newer.get(name);
        let newer = newer.filter(|(version, _)| *version > self.newest);
        Some(newer.map(|(_, object)| object).or(watched).cloned())
    }

    const fn is_current(&self) -> bool {
        self.synced && self.comparable && !self.doubted
    }

    fn settle(&mut self) {
        self.synced = true;
        self.doubted = false;
        let newest = self.newest;
        self.newer.retain(|_, (version, _)| *version > newest);
        if self
            .listed
            .as_ref()
            .is_some_and(|(version, _)| *version <= newest)
        {
            self.listed = None;
        }
    }

    fn note(&mut self, object: &K) {
        match revision(object.resource_version().as_deref()) {
            Some(version) => self.newest = self.newest.max(version),
            None => self.comparable = false,
        }
    }
}

#[cfg(test)]
mod tests {
    use k8s_openapi::api::core::v1::Pod;

    use super::*;

    fn pod(name: &str, version: &str) -> Pod {
        let mut pod = Pod::default();
        pod.metadata.name = Some(name.to_owned());
        pod.metadata.resource_version = Some(version.to_owned());
        pod
    }

    fn versions(copy: &LocalCopy<Pod>) -> Option<Vec<String>> {
        copy.list().map(|pods| {
            pods.iter()
                .map(|pod| pod.resource_version().unwrap_or_default())
                .collect()
        })
    }

    fn synced(pods: &[(&str, &str)]) -> LocalCopy<Pod> {
        let mut copy = LocalCopy::default();
        copy.apply(Event::Init);
        for (name, version) in pods {
            copy.apply(Event::InitApply(pod(name, version)));
        }
        assert!(copy.list().is_none(), "not before the listing is complete");
        copy.apply(Event::InitDone);
        copy
    }

    #[test]
    fn a_failed_watch_is_not_relied_on_until_it_has_listed_again() {
        let mut copy = synced(&[("a", "5")]);
        assert_eq!(versions(&copy), Some(vec!["5".to_owned()]));
        copy.lose();
        assert_eq!(versions(&copy), None);
        copy.apply(Event::Init);
        copy.apply(Event::InitDone);
        assert_eq!(versions(&copy), Some(Vec::new()));
    }

    #[test]
    fn the_cache_never_returns_an_older_version_than_a_direct_read() {
        let mut copy = synced(&[("a", "5")]);
        copy.saw(Rc::new(pod("a", "9")));
        assert_eq!(versions(&copy), Some(vec!["9".to_owned()]));
        // A delayed watch event that is older than the direct read is ignored.
        copy.apply(Event::Apply(pod("a", "7")));
        assert_eq!(versions(&copy), Some(vec!["9".to_owned()]));
        copy.apply(Event::Apply(pod("a", "11")));
        assert_eq!(versions(&copy), Some(vec!["11".to_owned()]));
    }

    #[test]
    fn a_delayed_read_response_does_not_overwrite_a_newer_watch_event() {
        let mut copy = synced(&[("a", "5")]);
        copy.apply(Event::Apply(pod("a", "9")));
        copy.saw(Rc::new(pod("a", "7")));
        let found = copy.get("a").flatten().expect("a pod");
        assert_eq!(found.resource_version().as_deref(), Some("9"));
    }

    #[test]
    fn a_pod_missing_from_a_fresh_list_does_not_come_back() {
        let mut copy = synced(&[("a", "5"), ("b", "6")]);
        copy.saw_list(Some("20"), &[Rc::new(pod("a", "5"))]);
        assert_eq!(versions(&copy), Some(vec!["5".to_owned()]));
        copy.apply(Event::Delete(pod("b", "19")));
        assert_eq!(versions(&copy), Some(vec!["5".to_owned()]));
        copy.apply(Event::Apply(pod("b", "25")));
        assert_eq!(versions(&copy), Some(vec!["5".to_owned(), "25".to_owned()]));
    }

    #[test]
    fn a_relist_replaces_an_earlier_direct_list_even_if_its_objects_are_older() {
        let mut copy = synced(&[("a", "5"), ("b", "6")]);
        copy.saw_list(
            Some("100"),
            &[Rc::new(pod("a", "5")), Rc::new(pod("b", "6"))],
        );
        copy.lose();
        copy.apply(Event::Init);
        copy.apply(Event::InitApply(pod("a", "5")));
        copy.apply(Event::InitDone);
        assert_eq!(versions(&copy), Some(vec!["5".to_owned()]));
    }

    #[test]
    fn a_non_numeric_resource_version_disables_the_cache() {
        let mut copy = synced(&[("a", "5")]);
        copy.apply(Event::Apply(pod("a", "x5")));
        assert_eq!(versions(&copy), None);
    }

    #[test]
    fn a_not_found_for_an_uncached_object_keeps_the_cache_valid() {
        let mut copy = synced(&[("a", "5")]);
        copy.found_gone("b");
        assert_eq!(copy.get("a").map(|pod| pod.is_some()), Some(true));
    }

    #[test]
    fn a_deleted_object_bypasses_the_cache_until_the_watch_reports_the_deletion() {
        let mut copy = synced(&[("a", "5")]);
        copy.found_gone("a");
        assert!(copy.get("a").is_none());
        copy.apply(Event::Delete(pod("a", "8")));
        assert_eq!(copy.get("a").map(|pod| pod.is_some()), Some(false));
    }
}
