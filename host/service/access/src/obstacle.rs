//! Collects the rules that refuse a request, and builds the commands that would allow the request.

use std::collections::{BTreeMap, BTreeSet};

use inquisitor_api_types::violation::{Cause, Remedy, Violation};
use inquisitor_engine::FileProblem;
use inquisitor_folder::confine::AllowedBy;
use inquisitor_report::shell_word;
use inquisitor_values::TenantName;

/// A rule that a request violates, and the setting that would make the request allowed.
#[derive(Debug, Clone, PartialEq, Eq)]
pub struct Obstacle {
    /// The field or setting that the rule is about.
    pub rule: String,
    /// What is not allowed.
    pub message: String,
    /// Who can allow it, and with which option.
    pub allowed_by: AllowedBy,
}

impl From<FileProblem> for Obstacle {
    fn from(problem: FileProblem) -> Self {
        let FileProblem { field, message, allowed_by } = problem;
        Self { rule: field, message, allowed_by }
    }
}

/// All reasons for refusing one request, and the remedies that would allow it.
#[derive(Debug, Clone, Default, PartialEq, Eq)]
pub struct Obstacles {
    /// Each rule that is violated.
    pub violations: Vec<Violation>,
    /// The commands that would allow the request, at most one for each cause of the refusal.
    pub remedies: Vec<Remedy>,
}

impl Obstacles {
    /// Builds the violations and remedies for an inquiry of this tenant.
    pub fn of(tenant: &TenantName, obstacles: Vec<Obstacle>) -> Self {
        let policy =
            command("inquisitor tenant set", Some(tenant), &obstacles, |allowed_by| match allowed_by {
                AllowedBy::Administrator(option, value) => Some((*option, value)),
                _ => None,
            });
        let host = command("inquisitor serve", None, &obstacles, |allowed_by| match allowed_by {
            AllowedBy::Operator(option, value) => Some((*option, value)),
            _ => None,
        });
        let policy = policy.map(|command| Remedy {
            cause: Cause::Policy,
            command: format!("{command} --add"),
            chart: None,
        });
        let host =
            host.map(|command| Remedy { cause: Cause::Host, command, chart: Some(in_chart(&obstacles)) });
        let violations = obstacles.into_iter().map(|Obstacle { rule, message, allowed_by }| {
            let cause = match allowed_by {
                AllowedBy::Nobody => Cause::Manifest,
                AllowedBy::Administrator(..) => Cause::Policy,
                AllowedBy::Operator(..) => Cause::Host,
            };
            Violation { cause, rule, message }
        });
        Self { violations: violations.collect(), remedies: policy.into_iter().chain(host).collect() }
    }

    /// Builds the refusal for a key that may not perform `action`. The remedy is a command that creates a new
    /// key with `role` and `tenant`, which would be allowed to perform the action.
    pub fn of_key(action: &str, message: &str, role: &str, tenant: Option<&TenantName>) -> Self {
        let mut command = format!("inquisitor key create {role} --role {role}");
        if let Some(tenant) = tenant {
            command.push_str(" --tenant ");
            command.push_str(tenant);
        } else {
            command.push_str(" --all-tenants");
        }
        Self {
            violations: vec![Violation {
                cause: Cause::Key,
                rule: action.to_owned(),
                message: message.to_owned(),
            }],
            remedies: vec![Remedy { cause: Cause::Key, command, chart: None }],
        }
    }

    /// Builds the refusal for a key that is limited to a manifest and was used for something else.
    pub(crate) fn of_limited_key(action: &str, message: &str) -> Self {
        let violation = Violation { cause: Cause::Key, rule: action.to_owned(), message: message.to_owned() };
        Self { violations: vec![violation], remedies: Vec::new() }
    }

    /// Builds the refusal that a host without `API_KEY` sends. Such a host requires no key, and therefore
    /// answers only requests from its own machine.
    pub(crate) fn of_open_host(message: &str) -> Self {
        let violation =
            Violation { cause: Cause::Host, rule: "API_KEY".to_owned(), message: message.to_owned() };
        let command = "API_KEY=$(openssl rand -hex 32) inquisitor serve".to_owned();
        Self {
            violations: vec![violation],
            remedies: vec![Remedy { cause: Cause::Host, command, chart: None }],
        }
    }

    /// Whether the request is refused because of its key.
    pub(crate) fn is_of_key(&self) -> bool {
        self.violations.iter().any(|violation| violation.cause == Cause::Key)
    }

    /// Returns a phrase that names the sources of the violated rules, such as the key or the tenant's policy.
    pub fn who(&self, tenant: &TenantName) -> String {
        let causes: BTreeSet<Cause> = self.violations.iter().map(|violation| violation.cause).collect();
        let words = causes.into_iter().map(|cause| match cause {
            Cause::Key => "the key".to_owned(),
            Cause::Policy => format!("the policy of the tenant `{tenant}`"),
            Cause::Host => "the configuration of this host".to_owned(),
            Cause::Manifest => "this host, however it is configured".to_owned(),
        });
        words.collect::<Vec<_>>().join(", and by ")
    }
}

/// Builds one command with all the options that remove the obstacles. Returns `None` if there are no such
/// options. Also returns `None` if any value cannot be written in a command, because a command with only some
/// of the options would not help.
fn command(
    program: &str,
    name: Option<&str>,
    obstacles: &[Obstacle],
    option: impl Fn(&AllowedBy) -> Option<(&'static str, &String)>,
) -> Option<String> {
    let mut options: BTreeMap<&str, Vec<&str>> = BTreeMap::new();
    for (option, value) in obstacles.iter().filter_map(|obstacle| option(&obstacle.allowed_by)) {
        // Suggest no command for an unsafe value. A comma would split the value, a leading `-` would look
        // like an option, and users should not copy invisible characters into a shell.
        if value.is_empty() || value.starts_with('-') || value.chars().any(|c| c == ',' || !is_visible(c)) {
            return None;
        }
        let values = options.entry(option).or_default();
        if !values.contains(&value.as_str()) {
            values.push(value);
        }
    }
    if options.is_empty() {
        return None;
    }
    let words = options.iter().map(|(option, values)| format!("{option} {}", shell_word(&values.join(","))));
    let words = std::iter::once(program.to_owned()).chain(name.map(str::to_owned)).chain(words);
    Some(words.collect::<Vec<_>>().join(" "))
}

fn is_visible(character: char) -> bool {
    character == ' ' || character.is_ascii_graphic() || character.is_alphanumeric()
}

/// Returns the Helm chart values that are equivalent to the `inquisitor serve` options that would remove the
/// obstacles.
fn in_chart(obstacles: &[Obstacle]) -> String {
    let values: BTreeSet<&str> = obstacles
        .iter()
        .filter_map(|obstacle| match obstacle.allowed_by {
            AllowedBy::Operator(option, _) => Some(option),
            _ => None,
        })
        .map(|option| match option {
            "--allow-secret" => "secrets.allow",
            "--max-memory" => "resources.limits.memory",
            "--substrate-dir" => "substrate",
            "--allow-network" => "env (ALLOW_NETWORK)",
            "--allow-write" => "env (ALLOW_WRITE) and extraVolumes",
            _ => "env (ALLOW_READ) and extraVolumes",
        })
        .collect();
    values.into_iter().collect::<Vec<_>>().join(", ")
}

#[cfg(test)]
mod tests {
    use super::*;

    fn obstacle(allowed_by: AllowedBy) -> Obstacle {
        Obstacle { rule: "rule".to_owned(), message: "message".to_owned(), allowed_by }
    }

    fn policy(option: &'static str, value: &str) -> Obstacle {
        obstacle(AllowedBy::Administrator(option, value.to_owned()))
    }

    fn commands(obstacles: Vec<Obstacle>) -> Vec<String> {
        Obstacles::of(&"acme".into(), obstacles).remedies.into_iter().map(|remedy| remedy.command).collect()
    }

    #[test]
    fn one_command_allows_all_that_one_decision_stands_in_the_way_of() {
        let obstacles = vec![
            policy("--allow-tcp", "127.0.0.1:15025"),
            policy("--steps", "12"),
            policy("--allow-tcp", "*:502"),
            obstacle(AllowedBy::Operator("--allow-secret", "TOKEN".to_owned())),
            obstacle(AllowedBy::Nobody),
        ];
        assert_eq!(
            commands(obstacles.clone()),
            [
                "inquisitor tenant set acme --allow-tcp '127.0.0.1:15025,*:502' --steps 12 --add",
                "inquisitor serve --allow-secret TOKEN"
            ]
        );
        let all = Obstacles::of(&"acme".into(), obstacles);
        assert_eq!(all.remedies[1].chart.as_deref(), Some("secrets.allow"));
        assert_eq!(
            all.who(&"acme".into()),
            "the policy of the tenant `acme`, and by the configuration of this host, and by this host, however it is configured"
        );
    }

    #[test]
    fn what_a_manifest_names_is_one_word_of_the_command_or_there_is_none() {
        assert_eq!(
            commands(vec![policy("--kinds", "a'; rm -rf ~; '$(b)`c`")]),
            [r"inquisitor tenant set acme --kinds 'a'\''; rm -rf ~; '\''$(b)`c`' --add"]
        );
        for odd in ["a\nb", "a,b", "--policy", "", "\u{202e}x", "\u{1b}[2J"] {
            assert!(commands(vec![policy("--steps", "1"), policy("--kinds", odd)]).is_empty(), "{odd:?}");
        }
    }
}
