//! The output of the fleet commands.

mod table;
mod view;

pub(crate) use table::table;
pub(crate) use view::FleetView;
