//! Topic filters (MQTT 5.0, 4.7), and the prefixes of shared subscriptions (4.8.2).

/// Returns the filter without its shared-subscription prefix, or `None` if the prefix is malformed. The
/// `$queue` prefix is specific to EMQX.
pub(super) fn unshared(filter: &str) -> Option<&str> {
    let rest = match filter.strip_prefix("$share/") {
        Some(rest) => {
            rest.split_once('/')
                .filter(|(group, _)| !group.is_empty() && !group.contains(['+', '#', '\0']))?
                .1
        }
        None => filter.strip_prefix("$queue/").unwrap_or(filter),
    };
    Some(rest).filter(|rest| !rest.is_empty())
}

/// Whether a filter matches the topic of a message. A shared-subscription prefix is not removed, so it is
/// matched like ordinary topic levels.
pub(super) fn matches(filter: &str, topic: &str) -> bool {
    !(topic.starts_with('$') && filter.starts_with(['+', '#'])) && overlap(filter, topic)
}

/// Whether a subscription delivers messages of this topic. The filter is tried both with and without its
/// shared-subscription prefix, because a broker may not recognize the prefix.
pub(super) fn delivers(filter: &str, topic: &str) -> bool {
    matches(filter, topic) || unshared(filter).is_some_and(|filter| matches(filter, topic))
}

/// Returns whether there is a topic that matches both filters.
pub(super) fn overlap(one: &str, other: &str) -> bool {
    let (mut one, mut other) = (one.split('/'), other.split('/'));
    loop {
        match (one.next(), other.next()) {
            (None, None) | (Some("#"), _) | (_, Some("#")) => return true,
            (Some(one), Some(other)) if one == other || one == "+" || other == "+" => {}
            _ => return false,
        }
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn topics_match_as_the_standard_says() {
        for (filter, topic, expected) in [
            ("a/b", "a/b", true),
            ("a/+", "a/b", true),
            ("a/+", "a/b/c", false),
            ("a/#", "a/b/c", true),
            ("a/#", "a", true),
            ("#", "a/b", true),
            ("a/b", "a", false),
            ("+/b", "/b", true),
            ("#", "$SYS/load", false),
            ("$SYS/#", "$SYS/load", true),
            ("$share/g/a/+", "a/b", true),
            ("$share/g/#", "a/b", true),
            ("$share/g//a", "/a", true),
            ("$share/g/a", "g/a", false),
            ("$queue/a/b", "a/b", true),
            ("$queue/a/b", "$queue/a/b", true),
        ] {
            assert_eq!(delivers(filter, topic), expected, "{filter} {topic}");
        }
        assert!(overlap("a/+/c", "a/b/+") && !overlap("a/+/c", "a/+/d"));
    }
}
