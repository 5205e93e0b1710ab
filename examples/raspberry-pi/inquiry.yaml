id: raspberry-pi
name: The sensors of this computer
capabilities:
  files: [{ path: /sys/bus/w1/devices }, { path: /sys/class/hwmon }, { path: /sys/bus/iio/devices }]
instruments:
  - type: python
    id: board
    parameters:
      script: |
        from pathlib import Path

        import inquisitor

        # The folder, the names of its devices, the file with thousandths of a degree, and the accuracy in °C.
        SENSORS = [
            ("/sys/bus/w1/devices", "28-", "temperature", 0.5),
            ("/sys/class/hwmon", "hwmon", "temp1_input", 5.0),
            ("/sys/bus/iio/devices", "iio:device", "in_temp_input", 1.0),
        ]

        def observe(step):
            files = []
            for folder, prefix, name, accuracy in SENSORS:
                devices = [device for device in Path(folder).iterdir() if device.name.startswith(prefix)]
                files += [(device / name, accuracy) for device in sorted(devices) if (device / name).exists()]
            for file, accuracy in files:
                # The numbers of hwmon and IIO devices can change at each boot, but their names stay.
                label = file.with_name("name")
                name = label.read_text().strip() if label.exists() else file.parent.name
                try:
                    celsius = int(file.read_text()) / 1000
                except (OSError, ValueError) as error:
                    print(f"{name} cannot be read: {error}")
                    continue
                yield inquisitor.Reading(
                    quantity="temperature",
                    value=celsius,
                    unit="Cel",
                    uncertainty=inquisitor.uncertainty(celsius, accuracy),
                    attributes=inquisitor.channel(name, len(files)),
                )
requirements:
  - { quantity: temperature, unit: Cel, max: 80, of: each_instrument }
