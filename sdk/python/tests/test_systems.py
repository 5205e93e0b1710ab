"""A project gives the same plugin on Linux, macOS and Windows."""

import zipfile

import pytest
from inquisitor import _about, _packages, _sources
from inquisitor._sandbox.serial_port import HostPort


def write_wheel(folder, name, requirements=()):
    metadata = ["Metadata-Version: 2.1", f"Name: {name}", "Version: 1", "Summary: Measures in Ω"]
    metadata += [f"Requires-Dist: {requirement}" for requirement in requirements]
    with zipfile.ZipFile(folder / f"{name}-1-py3-none-any.whl", "w") as wheel:
        wheel.writestr(f"{name}.py", "")
        wheel.writestr(f"{name}-1.dist-info/METADATA", "\n".join(metadata))
        wheel.writestr(f"{name}-1.dist-info/WHEEL", "Wheel-Version: 1.0\nRoot-Is-Purelib: true\n")
        wheel.writestr(f"{name}-1.dist-info/entry_points.txt", f"[console_scripts]\n{name} = {name}:main\n")
        wheel.writestr(f"{name}-1.dist-info/RECORD", "")


@pytest.fixture
def project(tmp_path, monkeypatch):
    write_wheel(tmp_path, "meter", ['desktop; platform_system != "Linux"', 'terminal; platform_system == "Linux"'])
    write_wheel(tmp_path, "terminal")
    monkeypatch.setenv("PIP_NO_INDEX", "1")
    monkeypatch.setenv("PIP_FIND_LINKS", tmp_path.as_uri())
    return tmp_path


def test_pip_on_another_system_installs_the_packages_for_linux(project, monkeypatch):
    (project / "sitecustomize.py").write_text("import platform\nplatform.system = lambda: 'Other'\n")
    monkeypatch.setenv("PYTHONPATH", str(project))
    monkeypatch.setenv("PYTHONIOENCODING", "cp1252")
    _packages.install(["meter"], project, project / "packages")
    assert sorted(file.stem for file in project.glob("packages/*.py")) == ["meter", "terminal"]
    assert not list(project.rglob("*.exe"))


def test_requirements_may_come_from_powershell(project):
    (project / "requirements.txt").write_bytes("meter==1\r\n".encode("utf-16"))
    _packages.install(["meter"], project, project / "packages")
    assert [file.stem for file in project.glob("packages/*.py")] == ["meter"]


def test_the_project_file_may_have_a_byte_order_mark(tmp_path):
    lines = ["[project]", 'name = "a"', 'version = "1"', 'description = "In °C"', "[tool.inquisitor.quantities]", 't = "Cel"']
    (tmp_path / "pyproject.toml").write_bytes("\r\n".join(lines).encode("utf-8-sig"))
    assert _about.read(tmp_path).summary == "In °C"


@pytest.mark.parametrize(("device", "name"), [("/dev/ttyUSB0", "ttyusb0"), ("COM3", "com3"), (r"\\.\COM12", "com12")])
def test_a_drivers_device_names_a_port_of_the_host(device, name):
    port = HostPort()
    port.port = device
    assert port._name == name


def test_data_has_relative_names_with_forward_slashes(tmp_path):
    (tmp_path / "tables").mkdir()
    (tmp_path / "tables/pt100.csv").touch()
    assert _sources.included(tmp_path, ["tables/*.csv"]) == ["tables/pt100.csv"]
    with pytest.raises(ValueError, match="no file in the project"):
        _sources.included(tmp_path, [str(tmp_path / "tables/*.csv")])
