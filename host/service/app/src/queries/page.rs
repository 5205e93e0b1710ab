//! Splits lists into pages. A client uses a cursor to fetch the next page.

use inquisitor_access::error::{AppError, Result};
use inquisitor_api_types::page::{MAX_LIMIT, Page};

/// The default number of items on a page.
pub(crate) const DEFAULT_LIMIT: usize = 50;

/// Returns the requested page size, or the default size.
///
/// # Errors
/// [`AppError::Invalid`] if the size is not between 1 and [`MAX_LIMIT`].
pub(crate) fn limit(asked: Option<usize>) -> Result<usize> {
    match asked {
        None => Ok(DEFAULT_LIMIT),
        Some(limit) if (1..=MAX_LIMIT).contains(&limit) => Ok(limit),
        Some(limit) => {
            Err(AppError::invalid(format!("`limit` is {limit}; it must be within 1 and {MAX_LIMIT}")))
        }
    }
}

/// Returns the error for a cursor that did not come from a page of the list.
pub(crate) fn bad_cursor() -> AppError {
    AppError::invalid(
        "`cursor` is not one that a page of this list gave as `next`; leave it out to begin anew",
    )
}

/// Returns a page with the first `limit` elements of `found`, each converted by `item`. `cursor` turns the
/// page's last element into the cursor of the next page.
pub(crate) fn of<F, T>(
    found: &[F],
    limit: usize,
    item: impl Fn(&F) -> T,
    cursor: impl Fn(&F) -> String,
) -> Page<T> {
    let page = &found[..found.len().min(limit)];
    let next = if found.len() > limit { page.last().map(cursor) } else { None };
    Page { items: page.iter().map(item).collect(), next }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn a_page_says_where_the_next_begins_if_there_is_one() {
        let page = |limit| of(&[1, 2, 3], limit, |n| n * 10, ToString::to_string);
        assert_eq!(page(2), Page { items: vec![10, 20], next: Some("2".into()) });
        assert_eq!(page(3), Page { items: vec![10, 20, 30], next: None });
        assert_eq!(of(&[], 3, |n: &u8| *n, ToString::to_string), Page { items: vec![], next: None });
    }

    #[test]
    fn a_limit_has_bounds() {
        assert_eq!(limit(None).unwrap(), 50);
        assert_eq!(limit(Some(500)).unwrap(), 500);
        for wrong in [0, 501] {
            assert!(matches!(limit(Some(wrong)), Err(AppError::Invalid { .. })));
        }
    }
}
