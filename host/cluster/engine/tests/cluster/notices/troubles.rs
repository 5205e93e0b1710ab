//! The bulletins about a watch that the host cannot judge.

use super::site::{PHONE, manifest, play};

/// The first phase tests the instruments. A full disk holds that test back, so a watch that begins then is stalled.
const WITH_SELF_TEST: &str =
    "protocol: { type: sequential, phases: [initialization, execution, analysis, cleanup] }";

/// The replaced inquiry cannot end until the disk has room. It has nothing left to judge, so it looks healthy.
#[test]
fn a_watch_that_is_edited_while_the_disk_is_full_is_told_as_stalled_once() {
    play(async |site| {
        let before = manifest("Fridge", &[("shelf", "1h")], &[PHONE]) + WITH_SELF_TEST;
        site.watch(&before).await;
        site.set_disk_full(true);
        site.submit(&before.replace("max: 8", "max: 9")).await;

        site.message_with("Fridge is not being watched").await;
        site.pass_minutes(5).await;
        assert_eq!(site.count_running_inquiries().await, 2, "the replaced inquiry has not ended");
        assert_eq!(site.count_messages_with("Fridge is being watched again"), 0, "{:#?}", site.messages());

        site.set_disk_full(false);
        site.message_with("Fridge is being watched again").await;
        assert_eq!(site.count_messages_with("Fridge is not being watched"), 1, "{:#?}", site.messages());
    });
}
