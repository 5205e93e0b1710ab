"""The messages of a world's devices, and when their gateway delivers them."""

from dataclasses import dataclass

from world import END, MINUTE


@dataclass
class Message:
    body: dict
    # None if the message has no date.
    date: float | None
    # The value of each probe, by the probe's first name.
    values: dict


def messages(world, device, time, value_of):
    """Returns what a device sends at one time."""
    date = int(time) if device.is_dated else None
    head = {"device": device.id, "rssi": -100 - int(time) % 17}
    if device.is_dated:
        head["time"] = world.date(date).isoformat()
    values = {probe.name: value_of(probe) for probe in device.probes}
    sent = {probe.name: probe.uncorrected(value_of(probe)) for probe in device.probes}
    first = sent[device.probes[0].name]
    if device.shape == "contact":
        return [Message(head | {"door": device.words[first]}, date, values)]
    if device.shape == "single":
        return [Message(head | {"temperature": first}, date, values)]
    ports = dict(zip(values, "AB", strict=True))
    if device.shape == "in turn":
        return [Message(head | {"probe": ports[name], "temperature": sent[name]}, date, {name: values[name]}) for name in sent]
    entries = [{"id": ports[name], "temperature": value} for name, value in sent.items()]
    world.random.shuffle(entries)
    return [Message(head | {"probes": entries}, date, values)]


def deliveries(world):
    """Returns the messages of each request, by its time."""
    requests = {}
    for device in world.devices:
        for time in device.times:
            for position, message in enumerate(messages(world, device, time, lambda probe, time=time: probe.value(time))):
                for arrival in _arrivals(world, message, time + 8 * position):
                    requests.setdefault(arrival, []).append(message)
    return {time: sent for time, sent in requests.items() if time < END - MINUTE}


def _arrivals(world, message, time):
    if time in world.outage:
        if message.date is None or world.buffer_wait is None:
            return []
        time = world.outage.stop + world.buffer_wait
    arrivals = [time]
    if message.date is not None and world.repeats_messages and time + 20 not in world.outage:
        arrivals.append(time + 20)
    # The gateway tries again until the host is back.
    for crash in (event for event in world.events if event.kind == "crash"):
        back = crash.time + crash.length + 10
        if message.date is None and crash.time <= time <= back:
            return []
        arrivals = [back + 1 if crash.time <= arrival <= back else arrival for arrival in arrivals]
    return set(arrivals)
