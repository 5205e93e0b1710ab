"""A continuous inquiry whose readings a test pushes."""

from datetime import UTC, datetime

from hosts import until


class Fridge:
    """Must stay between 2 and 8 °C, and has alarms and a period for each day. It belongs to the tenant of `key`."""

    def __init__(self, host, key=None, name="Vaccine fridge", instrument="shelf", column="temperature", **more):
        self.host, self.key, self.name, self.column = host, key, name, column
        source = {"types": {"time": "timestamp", column: "number"}, "units": {column: "Cel"}}
        parameters = {"value": column, "quantity": "temperature", "accuracy": 0.1}
        manifest = {
            "id": "fridge",
            "name": name,
            "period": "day",
            # It is about noon there, so that no period ends during a test.
            "time_zone": f"{12 - datetime.now(UTC).hour:+03}:00",
            "substrate": {"source": {"type": "push", "parameters": source}},
            "instruments": [{"id": instrument, "type": "table", "probeInterval": "200ms", "parameters": parameters}],
            "requirements": [{"id": "storage", "quantity": "temperature", "unit": "Cel", "min": 2, "max": 8, "max_gap": "1h"}],
            "reporting": {"artifacts": [{"type": "compliance_report", "format": "pdf"}]},
        }
        self.id = host.api("POST", "/v1/inquiries", manifest | more, key=key)["id"]
        self.path = f"/inquiries/{self.id}"

    def details(self):
        return self.host.api("GET", f"/v1{self.path}")

    def read(self, value):
        """Pushes a reading, and waits until the finding has it."""
        self.host.api("POST", f"/v1{self.path}/rows", {self.column: value}, key=self.key, kind="application/jsonl")
        until("the reading", lambda: any(state.get("value") == value for state in self.details().get("states", [])))

    def overheat(self):
        """Opens an alarm at 12.5 °C, and returns its id."""
        self.read(5.5)
        self.read(12.5)
        return until("the alarm", lambda: self.host.api("GET", f"/v1/alarms?inquiry={self.id}")["items"])[0]["id"]

    def acknowledgement(self, alarm):
        return self.host.api("GET", f"/v1/alarms/{alarm}").get("acknowledgement")

    def cancel(self):
        self.host.api("POST", f"/v1{self.path}/cancel", {})
