"""Checks a story both ways: nothing is missed, and nothing is made up. Each check yields the breaches that it finds."""

import math
import re
from itertools import pairwise

import rules
from rules import SLACK
from world import END, ESCALATION, MINUTE, clock

# How long the host may take to judge a reading, and then to tell a person.
JUDGING = 30
TELLING = 90

SECONDS = {"h": 3600, "min": 60, "s": 1}


def breaches(world, story):
    oracle = _Oracle(world, story)
    found = list(oracle.one_outage_is_one_problem())
    checks = [
        oracle.each_excursion_has_an_alarm,
        oracle.each_silence_has_an_alarm,
        oracle.each_alarm_has_a_cause,
        oracle.an_alarm_ends_with_its_cause,
        oracle.the_right_people_are_told,
        oracle.now_shows_the_present,
        oracle.the_report_and_the_export_have_the_readings,
        oracle.messages_agree_with_the_report,
    ]
    for name, sensor in story.sensors.items():
        for check in checks:
            if breach := next(check(sensor), None):
                found.append(f"{name}: {breach}")
    return found


def _covers(alarm, episode):
    is_early_enough = alarm.since <= episode.readings[-1].date + 1
    return alarm.cause == episode.side.cause and is_early_enough and (alarm.until or math.inf) > episode.readings[0].date


class _Oracle:
    def __init__(self, world, story):
        self.world = world
        self.story = story

    def after(self, time, seconds):
        """Returns when the host has run for these seconds without a break."""
        for down, up in self.story.downtimes:
            if down <= time + seconds and time <= up:
                return up + JUDGING + seconds
        return time + seconds

    def moments_before(self, time):
        """Returns the moments whose events the host may be reacting to at this time."""
        return [time - age for age in range(6 * MINUTE) if self.after(time - age, JUDGING) >= time]

    def moments(self, sensor):
        return [time for time in range(int(sensor.added), END, 20) if self.after(time, JUDGING) < sensor.retired]

    def each_excursion_has_an_alarm(self, sensor):
        for time in self.moments(sensor):
            due = self.after(time, JUDGING)
            # A reading that arrives meanwhile may show that the excursion was shorter.
            still_overdue = [one for one in rules.episodes(sensor, due) if rules.is_overdue(sensor, one, due, SLACK)]
            for episode in rules.episodes(sensor, time):
                is_overdue = rules.is_overdue(sensor, episode, time, SLACK)
                is_confirmed = any(episode.readings[0] in one.readings for one in still_overdue)
                if is_overdue and is_confirmed and not any(_covers(one, episode) and one.opened <= due for one in sensor.alarms):
                    yield f"the excursion since {clock(episode.start)} has no alarm at {clock(due)}"

    def is_silent(self, sensor, time, slack):
        return time > rules.deadline(sensor, rules.silent_since(sensor, time), sensor.probe.silence + slack)

    def each_silence_has_an_alarm(self, sensor):
        silences = [alarm for alarm in sensor.alarms if alarm.cause == "no_data"]
        for time in self.moments(sensor):
            due = self.after(time, JUDGING)
            since = rules.silent_since(sensor, time)
            has_alarm = any(since <= alarm.opened <= due for alarm in silences)
            if self.is_silent(sensor, time, SLACK) and self.is_silent(sensor, due, SLACK) and not has_alarm:
                yield f"the silence since {clock(since)} has no alarm at {clock(due)}"

    def each_alarm_has_a_cause(self, sensor):
        for alarm in sensor.alarms:
            if not any(self.has_cause(sensor, alarm, time) for time in self.moments_before(alarm.opened)):
                yield f"the alarm at {clock(alarm.opened)} is false"
        for episode in rules.episodes(sensor, END):
            is_in_order = all(one.arrived < one.date + JUDGING for one in sensor.readings)
            if is_in_order and sum(_covers(alarm, episode) for alarm in sensor.alarms) > 1:
                yield f"the excursion since {clock(episode.start)} has several alarms"

    def has_cause(self, sensor, alarm, time):
        if alarm.cause == "no_data":
            return self.is_silent(sensor, time, -SLACK)
        # A buffer may bring a new sensor readings from before it was added. They may count as bad news.
        if alarm.since < sensor.added:
            [side] = [side for side in rules.sides(sensor.probe) if side.cause == alarm.cause]
            return any(side.depth(one.value) > 0 for one in sensor.readings if one.arrived <= time)
        return any(_covers(alarm, one) and rules.is_overdue(sensor, one, time, -SLACK) for one in rules.episodes(sensor, time))

    def an_alarm_ends_with_its_cause(self, sensor):
        last = sensor.retired - JUDGING
        for alarm in sensor.alarms:
            if alarm.cause == "no_data":
                goes_on = [rules.silent_since(sensor, time) <= alarm.since + SLACK for time in (last, END)]
            else:
                goes_on = [
                    any(_covers(alarm, one) and not one.end for one in rules.episodes(sensor, time)) for time in (last, END)
                ]
            if alarm.until is None and (sensor.retired < END or not any(goes_on)):
                yield f"the alarm at {clock(alarm.opened)} never ends"
            if alarm.until is not None and alarm.until < last and all(goes_on):
                yield f"the alarm at {clock(alarm.opened)} has ended too early"

    def may_be_in_outage(self, sensor, time):
        """An outage names the sensors behind a dead gateway, and those that have been overdue, even without an alarm."""
        if self.world.outage:
            return time > self.world.outage.start + 15 * MINUTE
        times = [sensor.added, *(one.date for one in rules.known(sensor, time)), time]
        return any(later - earlier > sensor.probe.silence / 2 for earlier, later in pairwise(times))

    def mails_about(self, sensor, since, until):
        return [mail for mail in self.story.mails if since <= mail.time <= until and sensor.probe.name in mail.text]

    def the_right_people_are_told(self, sensor):
        change = self.world.shift_change
        for alarm in sensor.alarms:
            due = self.after(alarm.opened, TELLING)
            is_silence = alarm.cause == "no_data"
            if due > END or (is_silence and (alarm.until or END) < due):
                continue
            # The message about an outage may name a sensor whose silence has not yet run out.
            mails = self.mails_about(sensor, alarm.since if is_silence else alarm.opened, due)
            if not any(mail.person == ("early" if mail.time < change else "late") for mail in mails):
                yield f"nobody on duty was told of the alarm at {clock(alarm.opened)}"
            escalates = self.after(alarm.opened + ESCALATION, TELLING)
            is_waiting = (alarm.acknowledged or END) > escalates and not alarm.is_renewed and not sensor.pauses
            still_matters = escalates < sensor.retired and (not is_silence or (alarm.until or END) > escalates)
            has_escalated = any(mail.person == "on-call" for mail in self.mails_about(sensor, alarm.since, escalates))
            if is_waiting and still_matters and not has_escalated:
                yield f"the alarm at {clock(alarm.opened)} did not escalate"
        for mail in self.mails_about(sensor, 0, END):
            if mail.person == "late" and mail.time < change:
                yield f"a person off duty was told at {clock(mail.time)}"
            if mail.person == "on-call" and self.world.acknowledges_after == 3 * MINUTE:
                yield f"an acknowledged alarm escalated at {clock(mail.time)}"
            if not sensor.alarms and not self.may_be_in_outage(sensor, mail.time):
                yield f"the mail at {clock(mail.time)} names a sensor that is fine"

    def states(self, sensor, time):
        """Returns the states that a tile may show."""
        readings = rules.known(sensor, time)
        if not readings:
            return {"No data"}
        running = [episode for episode in rules.episodes(sensor, time) if not episode.end]
        alarmed = [one for one in running if any(_covers(alarm, one) and alarm.opened <= time for alarm in sensor.alarms)]
        beyond = [episode for episode in running if episode.side.depth(readings[-1].value) > 0]
        if time - readings[-1].date > sensor.probe.silence:
            return {"No data"}
        if not beyond:
            return {"Warning"} if alarmed else {"OK"}
        if beyond[0] in alarmed:
            return {"Out of limits"}
        is_due = sensor.pauses or rules.is_overdue(sensor, beyond[0], time, -SLACK)
        return {"Warning", "Out of limits"} if is_due else {"Warning"}

    def now_shows_the_present(self, sensor):
        name = sensor.probe.name
        for look in self.story.looks:
            shown = look.tiles.get(name)
            if look.time > self.after(sensor.retired, JUDGING) and shown:
                yield f"Now still shows the retired sensor at {clock(look.time)}"
            if not self.after(sensor.added, JUDGING) < look.time < sensor.retired:
                continue
            expected = set().union(*(self.states(sensor, time) for time in self.moments_before(look.time)))
            # A late reading that is beyond a limit is shown until the next one arrives.
            newest = [one for one in sensor.readings if one.arrived <= look.time][-1:]
            is_late = newest != rules.known(sensor, look.time)[-1:]
            if is_late and any(side.depth(newest[0].value) > 0 for side in rules.sides(sensor.probe)):
                expected |= {"Warning", "Out of limits"}
            if shown not in expected:
                yield f"Now shows {shown} at {clock(look.time)}, and not {' or '.join(expected)}"
            problems = [problem for problem in look.problems if name in problem]
            is_in_outage = self.may_be_in_outage(sensor, look.time)
            had_alarm = any(alarm.opened <= look.time + JUDGING for alarm in sensor.alarms)
            is_quiet = look.time - rules.silent_since(sensor, look.time - JUDGING) > sensor.probe.silence
            if problems and not (had_alarm or is_in_outage or is_quiet):
                yield f"Now has a problem without a cause at {clock(look.time)}: {problems[0]}"
            if not problems and any(alarm.opened < look.time < (alarm.until or END) for alarm in sensor.alarms):
                yield f"Now does not list the open alarm at {clock(look.time)}"

    def the_report_and_the_export_have_the_readings(self, sensor):
        expected = {rules.decision(sensor, slack) for slack in (-SLACK, SLACK)}
        has_backlog = any(one.date < sensor.added for one in sensor.readings)
        if sensor.decision not in expected and not has_backlog:
            yield f"the report says {sensor.decision}, and not {' or '.join(expected)}"
        values = [sensor.probe.uncorrected(one.value) for one in rules.known(sensor, END)]
        exported = sensor.exported_values[len(sensor.exported_values) - len(values) :] if has_backlog else sensor.exported_values
        if exported != values:
            yield f"the export has {sensor.exported_values}"

    def messages_agree_with_the_report(self, sensor):
        # A message may join the excursions on both sides of a gap, and any others if it says "on and off".
        joined = [(start, end) for start, _ in sensor.excursions for _, end in sensor.excursions if start <= end]
        has_gap = any(b.date - a.date > sensor.probe.silence for a, b in pairwise(rules.known(sensor, END)))
        # An alarm may cover readings from before the sensor was added, and its report does not.
        backlog = [one.value for one in sensor.readings if one.date < sensor.added]
        has_bad_backlog = any(side.depth(value) > 0 for side in rules.sides(sensor.probe) for value in backlog)
        pattern = rf"{sensor.probe.name}.*?(?:above|below|open|true)([^;\n]*?) for (?:at least )?((?:\d+ (?:h|min|s) )+)from"
        for mail in self.story.mails:
            # The report also has the readings that came after the message.
            is_outdated = any(one.date < mail.time - TELLING < one.arrived for one in sensor.readings)
            if is_outdated or mail.time >= sensor.retired or has_bad_backlog:
                continue
            for words, written in re.findall(pattern, mail.text):
                lengths = [end - start for start, end in (joined if has_gap or "on and off" in words else sensor.excursions)]
                told = sum(int(count) * SECONDS[unit] for count, unit in re.findall(r"(\d+) (\w+)", written))
                rounding = MINUTE if told >= SECONDS["h"] else 1
                if not any(abs(told - length) <= rounding for length in lengths):
                    yield f"the mail at {clock(mail.time)} says {written.strip()}, and the report {list(map(clock, lengths))}"

    def one_outage_is_one_problem(self):
        outage = self.world.outage
        # A sensor that is new or paused has a silence of its own.
        allowed = 1 + sum(event.kind in ("add", "pause") for event in self.world.events)
        for person in ("early", "late", "on-call"):
            mails = [mail for mail in self.story.mails if mail.person == person and int(mail.time) in outage]
            count = sum("no reading" in mail.text.lower() and "no longer watched" not in mail.text for mail in mails)
            if count > allowed:
                yield f"one outage gave {count} mails to {person}"
        for look in self.story.looks:
            count = sum("no reading" in problem.lower() for problem in look.problems)
            if int(look.time) in outage and count > allowed:
                yield f"one outage is {count} problems on Now at {clock(look.time)}"
                return
