// Payload decoder of the TH-1, a made-up sensor of temperature and humidity.
//
// Port 2, six bytes, big-endian:
//   0-1  battery: status in the top two bits (0 is empty, 3 is good), then millivolts
//   2-3  temperature in 0.01 °C, signed; 0x7FFF if the probe is disconnected
//   4-5  relative humidity in 0.1 %

function readUInt16(bytes, at) {
  return (bytes[at] << 8) | bytes[at + 1];
}

function decodeUplink(input) {
  var bytes = input.bytes;
  if (input.fPort !== 2) {
    return { errors: ["unknown FPort " + input.fPort] };
  }
  if (bytes.length !== 6) {
    return { errors: ["expected 6 bytes, got " + bytes.length] };
  }
  var raw = readUInt16(bytes, 2);
  if (raw === 0x7fff) {
    return { errors: ["probe disconnected"] };
  }
  return {
    data: {
      battery: (readUInt16(bytes, 0) & 0x3fff) / 1000,
      temperature: ((raw << 16) >> 16) / 100,
      humidity: readUInt16(bytes, 4) / 10
    },
    warnings: bytes[0] >> 6 < 2 ? ["battery low"] : [],
    errors: []
  };
}
