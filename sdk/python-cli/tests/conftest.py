"""Keeps the tests apart from the user's own settings and state."""

import pytest


@pytest.fixture(autouse=True)
def own_settings(tmp_path, monkeypatch):
    config = tmp_path / "config.toml"
    config.touch()
    monkeypatch.setenv("INQUISITOR_CONFIG", str(config))
    monkeypatch.setenv("XDG_STATE_HOME", str(tmp_path / "state"))
    monkeypatch.setenv("LOCALAPPDATA", str(tmp_path / "local"))
    for name in ["DATA_DIR", "ARTIFACT_DIR", "INQUISITOR_PLUGIN_DIR", "INQUISITOR_CONTEXT", "INQUISITOR_OUTPUT"]:
        monkeypatch.delenv(name, raising=False)
