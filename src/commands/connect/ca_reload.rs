//! Reads the servers' CA again, in case it was rotated while a command runs.

use std::{cell::RefCell, path::PathBuf, rc::Rc, time::Duration};

use futures::{
    FutureExt as _,
    future::{LocalBoxFuture, Shared},
};

use super::{listeners, session::KubeSession};
use crate::{
    bao::{CaReader, Trust},
    commands::process::clock::SystemClock,
    input,
    k8s::Kube,
    ports::{Clock as _, of_requests, within},
};

/// TLS failures within this interval share one read of the CA. baoctl polls all pods together, so
/// failures arrive in bursts.
const INTERVAL: Duration = Duration::from_secs(5);

/// Where the CA was first read from. A reload reads the same location, because repeating the search
/// could select another source.
#[derive(Clone)]
pub(super) enum CaLocation {
    File(PathBuf),
    Directory(PathBuf),
    OperatorSecret,
    /// Pairs of a Secret's name and key.
    SecretKeys(Vec<(String, String)>),
}

type Read = Shared<LocalBoxFuture<'static, Result<Trust, String>>>;

impl CaLocation {
    /// Returns the location of a regular file, or `None` for anything else, such as a pipe, which
    /// can be read only once.
    pub(super) fn file(path: PathBuf) -> Option<Self> {
        path.is_file().then_some(Self::File(path))
    }

    pub(super) fn into_reader(
        self,
        source: String,
        session: &KubeSession<SystemClock>,
    ) -> CaReader {
        let kube = Rc::clone(&session.kube);
        let clock = session.clock;
        let timeout = of_requests(session.request_timeout);
        let last: RefCell<Option<(Duration, Read)>> = RefCell::default();
        let read = move || {
            let now = clock.monotonic();
            let mut last = last.borrow_mut();
            last.take_if(|(began, _)| now.saturating_sub(*began) >= INTERVAL);
            let (_, read) = last.get_or_insert_with(|| {
                let read = self.clone().read(Rc::clone(&kube), clock, timeout);
                (now, read.boxed_local().shared())
            });
            read.clone().boxed_local()
        };
        CaReader {
            source,
            read: Box::new(read),
        }
    }

    async fn read(
        self,
        kube: Rc<Kube<SystemClock>>,
        clock: SystemClock,
        timeout: Duration,
    ) -> Result<Trust, String> {
        let bundle = match self {
            Self::File(path) => {
                let read = clock.beside(move || input::read_pem(&path)).await;
                read.and_then(|it| it).map_err(|error| error.to_string())?
            }
            Self::Directory(path) => {
                let read = move || {
                    listeners::read_all("the directory", &path).map_err(|it| it.body().message)
                };
                clock.beside(read).await.map_err(|it| it.to_string())??
            }
            Self::OperatorSecret => {
                let read = within(&clock, timeout, kube.ca_bundle()).await;
                read.map_err(|error| error.to_string())?
            }
            Self::SecretKeys(keys) => {
                let read = within(&clock, timeout, kube.certificates_in(&keys)).await;
                read.map_err(|error| error.to_string())?
            }
        };
        Trust::from_pem(&bundle).map_err(|error| error.to_string())
    }
}
