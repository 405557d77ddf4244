//! Aliases for the paths that earlier releases exported. They exist only for external callers.

pub mod amounts {
    pub use crate::ui::wording::{bytes, seconds};
}

pub mod check_list {
    pub use crate::ui::lists::checks as write;
}

pub mod target_list {
    pub use crate::ui::lists::targets as write;
}

pub mod times {
    pub use crate::ui::wording::moment;
}

pub mod version_list {
    pub use crate::ui::lists::version as write;
}
