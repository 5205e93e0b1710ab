//! Pagination. The API returns lists in pages, and a client uses a cursor to fetch the next page.

use serde::{Deserialize, Serialize};
use utoipa::ToSchema;

/// The maximum number of items on a page.
pub const MAX_LIMIT: usize = 500;

/// A page of a list.
#[derive(Debug, Clone, PartialEq, Serialize, Deserialize, ToSchema)]
pub struct Page<T> {
    /// The items of this page. There may be fewer than were asked for, even if more pages follow.
    pub items: Vec<T>,
    /// The `cursor` that asks for the next page; `null` on the last page.
    pub next: Option<String>,
}
