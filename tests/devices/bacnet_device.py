"""A freezer's controller of bacpypes3, which also routes to a small device with the address 5 on network 2001.

    python bacnet_device.py PORT READY_FILE
"""

import asyncio
import itertools
import sys
from pathlib import Path

from bacpypes3.app import Application
from bacpypes3.basetypes import EngineeringUnits, StatusFlags
from bacpypes3.errors import UnrecognizedService
from bacpypes3.local.analog import AnalogInputObject
from bacpypes3.local.binary import BinaryInputObject
from bacpypes3.local.device import DeviceObject
from bacpypes3.local.networkport import NetworkPortObject
from bacpypes3.primitivedata import Real
from bacpypes3.vlan import VirtualNetwork


class Overridden(AnalogInputObject):
    async def read_property(self, attr, index=None):
        if attr in ("statusFlags", 111):
            return StatusFlags([0, 0, 1, 0])
        return await super().read_property(attr, index)


class Counter(AnalogInputObject):
    """Each answer has a larger value than the one before."""

    numbers = itertools.count(1000)

    async def read_property(self, attr, index=None):
        if attr in ("presentValue", 85):
            return Real(next(self.numbers))
        return await super().read_property(attr, index)


class SmallApplication(Application):
    async def do_ReadPropertyMultipleRequest(self, apdu):
        raise UnrecognizedService


def analog(instance, name, value, units="degrees-celsius", kind=AnalogInputObject, **more):
    return kind(objectIdentifier=("analog-input", instance), objectName=name, presentValue=value, units=units, **more)


def device(instance):
    return DeviceObject(objectIdentifier=("device", instance), objectName=f"Device {instance}", vendorIdentifier=999)


def station(mac):
    return NetworkPortObject(
        objectIdentifier=("network-port", 2),
        objectName="Bus",
        networkType="virtual",
        networkInterfaceName="bus",
        protocolLevel="bacnet-application",
        macAddress=bytes([mac]),
        networkNumber=2001,
        networkNumberQuality="configured",
    )


async def main():
    VirtualNetwork("bus")
    # With a mask of 32 bits, bacpypes3 opens no socket for broadcasts.
    ip = NetworkPortObject(f"127.0.0.1/32:{sys.argv[1]}", objectIdentifier=("network-port", 1), objectName="IP", networkNumber=1)
    controller = [
        analog(1, "Freezer", -80.1),
        analog(2, "Room", 68.5, "degrees-fahrenheit"),
        analog(3, "Air", 41, "percent-relative-humidity"),
        analog(4, "Broken", 4, reliability="open-loop"),
        analog(5, "Serviced", 4, outOfService=True),
        analog(6, "Forced", 4, kind=Overridden),
        analog(7, "Warm", 12, eventState="high-limit"),
        analog(8, "Gas", 7, "therms"),
        analog(9, "Counter", 0, kind=Counter),
        BinaryInputObject(objectIdentifier=("binary-input", 1), objectName="Door", presentValue="active"),
    ]
    units = [analog(1000 + number, f"Unit {number}", 1, EngineeringUnits(number)) for number in range(236)]
    small = [analog(1, "Cold room", 4.5), analog(4, "Broken", 4, reliability="open-loop"), analog(9, "Counter", 0, kind=Counter)]
    applications = [
        Application.from_object_list([device(1), ip, station(1), *controller]),
        SmallApplication.from_object_list([device(2), station(5), *small]),
        Application.from_object_list([device(3), station(6), *units]),
    ]
    for link in applications[0].link_layers.values():
        await asyncio.gather(*getattr(getattr(link, "server", None), "_transport_tasks", []))
    Path(sys.argv[2]).touch()
    await asyncio.Future()


asyncio.run(main())
