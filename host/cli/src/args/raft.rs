//! Options of `inquisitor raft`.

use clap::{Args, Subcommand};

use crate::quantity::Period;

/// Inspect and manage the cluster that a host belongs to.
#[derive(Debug, Args)]
pub(crate) struct RaftArgs {
    #[command(subcommand)]
    pub(crate) command: RaftCommand,
}

/// A member's name and the address of its Raft port, in the form that RAFT_PEERS has.
#[derive(Debug, Clone, PartialEq, Eq)]
pub(crate) struct Address {
    pub(crate) name: String,
    /// `host:port`.
    pub(crate) address: String,
}

impl std::str::FromStr for Address {
    type Err = String;

    fn from_str(text: &str) -> Result<Self, String> {
        let peers: inquisitor_conductor::PeerList =
            text.parse().map_err(|error: inquisitor_conductor::ConductorError| error.to_string())?;
        let mut peers = peers.iter();
        match (peers.next(), peers.next()) {
            (Some((name, address)), None) => {
                Ok(Self { name: name.to_string(), address: address.to_string() })
            }
            _ => Err("name one member, as host-3=host-3.example:4321".to_owned()),
        }
    }
}

/// What to ask of the cluster.
#[derive(Debug, Subcommand)]
pub(crate) enum RaftCommand {
    /// Show this member's view of itself and of the other members.
    Status,
    /// List the members, as this member sees them.
    Members,
    /// Transfer leadership to another member. Without --to, this has an effect only if the host that you
    /// contact is the leader.
    #[command(
        after_help = "Before a host is stopped:\n  inquisitor --server http://127.0.0.1:8000 raft transfer-leader --wait 20s"
    )]
    TransferLeader {
        /// The member that should become the leader.
        #[arg(long, value_name = "NAME")]
        to: Option<String>,
        /// How long to wait for the transfer.
        #[arg(long, value_name = "DURATION", default_value = "10s")]
        wait: Period,
    },
    /// Show how to start a new member, and wait until it has joined the cluster.
    ///
    /// This command changes nothing in the cluster, because a member joins by itself. You start it with
    /// RAFT_PEERS that name other members. It authenticates with the cluster's secret or a certificate, and
    /// becomes a voter once it has caught up.
    ///
    /// The command prints the RAFT_PEERS to use, and polls the host that you contact until the new member is
    /// a voter at the given address. If that does not happen in time, it reports the member's progress and
    /// exits 1.
    #[command(after_help = "\
Examples:
  inquisitor raft add host-3=host-3.example:4321               # waits; start the member meanwhile
  inquisitor raft add host-3=host-3.example:4321 --wait 0s     # only says how, and how far it is")]
    Add {
        /// The new member's name, and the address of its Raft port.
        #[arg(value_name = "NAME=ADDRESS")]
        member: Address,
        /// How long to wait for the member to join.
        #[arg(long, value_name = "DURATION", default_value = "10m")]
        wait: Period,
    },
    /// Remove a member, whether or not it is running. Data that only this member holds are lost. To add a
    /// member, see `raft add`.
    Remove {
        /// Name of the member.
        name: String,
    },
    /// Shrink the cluster to the named members. Run this before you stop the others.
    ///
    /// The other members are removed one at a time, and only while all members that stay are voters and
    /// respond. Leadership moves to the member that you contact, so contact one that stays. Nothing happens
    /// if there are no other members.
    #[command(after_help = "From five members to three:\n  inquisitor raft keep host-0 host-1 host-2 --yes")]
    Keep {
        /// The members that stay.
        #[arg(value_name = "NAME", required = true)]
        names: Vec<String>,
        /// Remove the other members. Without this, the command only names them.
        #[arg(long)]
        yes: bool,
        /// How long to wait for the cluster to shrink.
        #[arg(long, value_name = "DURATION", default_value = "2m")]
        wait: Period,
    },
    /// Make this host take a snapshot and then purge its Raft log.
    Snapshot,
    /// Switch an upgraded cluster to the newest data format, or fail with the members that prevent it.
    ///
    /// The cluster also switches by itself as soon as all members are upgraded. The switch rules out a rollback.
    SwitchFormat,
}
