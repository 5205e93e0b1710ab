"""Reads `bench.py` with the libraries that laboratories use. It runs as a script, and as a module of a project."""

import minimalmodbus
import pyvisa
import requests
import serial
from pymodbus.client import ModbusSerialClient


def observe(step):
    with requests.Session() as web:
        web.post(f"https://{step.parameters['web']}/login", json={"password": "open sesame"}, timeout=60).raise_for_status()
        answer = web.get(f"https://{step.parameters['web']}/moved")
        answer.raise_for_status()
        yield "requests", answer.json()["celsius"]
    with serial.Serial("/dev/ttyUSB0", 9600, timeout=60) as port:
        port.write(b"READ?\n")
        yield "pyserial", float(port.readline())
        port.timeout = 0.01
        assert (port.in_waiting, port.read(1)) == (0, b"")
    plc = minimalmodbus.Instrument("bus", 1, close_port_after_each_call=True)
    plc.serial.timeout = 60
    yield "minimalmodbus", plc.read_register(0, 2)
    with ModbusSerialClient("bus", timeout=60) as plc:
        yield "pymodbus", plc.read_holding_registers(0).registers[0] / 100
    for name in ["ASRL/dev/ttyUSB0::INSTR", f"TCPIP::{step.parameters['meter'].replace(':', '::')}::SOCKET"]:
        with pyvisa.ResourceManager().open_resource(name, read_termination="\n", timeout=60_000) as meter:
            yield "pyvisa", float(meter.query("READ?"))
