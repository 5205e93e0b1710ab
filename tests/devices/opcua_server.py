"""An oven's OPC UA server of asyncua. The folder has `server.pem` and `server.key`.

    python opcua_server.py PORT FOLDER POLICY...

The user `ada` has the password `open sesame`. A file `expire` in the folder ends all sessions, and is then removed.
"""

import asyncio
import itertools
import sys
from datetime import UTC, datetime
from pathlib import Path

from asyncua import Server, ua
from asyncua.crypto.permission_rules import User, UserRole

port, folder, *policies = sys.argv[1:]
folder = Path(folder)
MEASURED = datetime(2026, 3, 1, 12, tzinfo=UTC)


class Users:
    logins = 0

    def get_user(self, iserver, username=None, password=None, certificate=None):
        Users.logins += 1
        return User(role=UserRole.User) if (username, password) in [(None, None), ("ada", "open sesame")] else None


def unit(code, name):
    number = int.from_bytes(code.encode())
    return ua.EUInformation("http://www.opcfoundation.org/UA/units/un/cefact", number, ua.LocalizedText(name))


async def main():
    server = Server(user_manager=Users())
    await server.init()
    server.set_endpoint(f"opc.tcp://127.0.0.1:{port}/oven")
    await server.set_application_uri("urn:server")
    server.set_security_policy([ua.SecurityPolicyType[name] for name in policies])
    await server.load_certificate(folder / "server.pem")
    await server.load_private_key(folder / "server.key", format="pem")
    index = await server.register_namespace("urn:oven")
    oven = await server.nodes.objects.add_object(index, "Oven")

    async def variable(name, value, engineering_unit=None, status=ua.StatusCodes.Good, answer=None):
        node = await oven.add_variable_with_id(ua.NodeId(name, index), ua.QualifiedName(name, index), ua.Variant.from_python(value))
        if engineering_unit:
            property_id = ua.NodeId(f"{name}.Unit", index)
            await node.add_property_with_id(property_id, ua.QualifiedName("EngineeringUnits"), ua.Variant.from_python(engineering_unit))
        stamped = ua.DataValue(ua.Variant.from_python(value), ua.StatusCode(status), SourceTimestamp=MEASURED)
        # A write with a bad status would drop the value, which a plugin must meet too.
        server.set_attribute_value_callback(node.nodeid, lambda *_: answer() if answer else stamped)

    def now(value):
        return ua.DataValue(value, SourceTimestamp=datetime.now(UTC))

    numbers = itertools.count(1000)
    celsius = unit("CEL", "°C")
    await variable("Temperature", 180.5, celsius)
    await variable("Door", True)
    await variable("Flow", 3, unit("G2", "gal (US)/min"))
    await variable("Recipe", "Bread")
    await variable("Broken", 4.0, celsius, ua.StatusCodes.BadSensorFailure)
    await variable("Doubtful", 4.0, celsius, ua.StatusCodes.UncertainLastUsableValue)
    await variable("Forced", 4.0, celsius, ua.StatusCodes.GoodLocalOverride)
    await variable("Clamped", 4.0, celsius, 0x0600)
    await variable("Live", 0.0, celsius, answer=lambda: now(ua.Variant(8.1, ua.VariantType.Float)))
    await variable("Counter", 0, answer=lambda: now(ua.Variant.from_python(next(numbers))))
    await variable("Logins", 0, answer=lambda: now(ua.Variant.from_python(Users.logins)))
    await variable("Sessions", 0, answer=lambda: now(ua.Variant.from_python(len(server.iserver._external_sessions))))

    async with server:
        (folder / "ready").touch()
        while True:
            if (folder / "expire").exists():
                for session in list(server.iserver._external_sessions.values()):
                    await session.close_session()
                (folder / "expire").unlink()
            await asyncio.sleep(0.05)


asyncio.run(main())
