// Write an instrument for Inquisitor in TypeScript. All functions are synchronous: a call waits for its device.

export type { Connection } from "./connection.ts";
export { InvalidParameter, Unavailable } from "./errors.ts";
export type { Row } from "./host.ts";
export { instrument, loss, type Reading, type Step } from "./instrument.ts";
export type { Listener, Message } from "./listener.ts";
export type { UdpSocket } from "./udp.ts";
export { changed, channel, counter, decimal, uncertainty } from "./values.ts";
export { vendorFunction } from "./vendor.ts";
