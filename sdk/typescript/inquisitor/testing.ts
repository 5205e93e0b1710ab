// A host that does what a test says. It opens no socket, and never waits.

import { Unavailable } from "./errors.ts";
import type { Host, Request, Row, Wire } from "./host.ts";
import { type Instrument, observe as observeOn, type Parameters, type Reading, type Schemas } from "./instrument.ts";
import { concat, decode, encode } from "./values.ts";

/** Gets each write of the instrument, as text and as bytes, and returns its answer. With `null`, it hangs up. */
export type Device = (sent: string, bytes: Uint8Array) => string | Uint8Array | null;

export interface Bench<S extends Schemas> {
  parameters?: Partial<Parameters<S>>;
  /** By address, for TCP and for UDP. */
  devices?: Record<string, Device>;
  /** By address, what a device sends by itself to each connection. */
  sends?: Record<string, string | Uint8Array>;
  http?: (request: Request) => { status?: number; headers?: Record<string, string>; body: string | Uint8Array };
  rows?: Row[];
  /** The instrument changes this object. */
  state?: Record<string, unknown>;
}

function missing(what: string): never {
  throw new Unavailable(`the bench has no ${what}`);
}

/** `most` is the number of answers that one read may join. */
function wire(device: Device, most: number, unasked: string | Uint8Array = ""): Wire {
  const unread = unasked.length > 0 ? [encode(unasked)] : [];
  let end: "silent" | "closed" = "silent";
  return {
    write(bytes) {
      const answer = device(decode(bytes), bytes);
      if (answer === null) end = "closed";
      else if (answer.length > 0) unread.push(encode(answer));
    },
    read: () => (unread.length > 0 ? concat(unread.splice(0, most)) : end),
    close() {},
  };
}

/** Takes the readings of one observation. Errors come as the instrument throws them. */
export function observe<S extends Schemas>(instrument: Instrument<S>, bench: Bench<S> = {}): Reading[] {
  const deviceAt = (address: string) => bench.devices?.[address] ?? missing(`device at ${address}`);
  const host: Host = {
    connect(address) {
      const unasked = bench.sends?.[address];
      const device = unasked === undefined ? deviceAt(address) : (bench.devices?.[address] ?? (() => ""));
      return wire(device, Infinity, unasked);
    },
    openUdp: (address) => wire(deviceAt(address), 1),
    request(request) {
      const { status = 200, headers = {}, body } = bench.http?.(request) ?? missing("`http`");
      return { status, headers, body: encode(body) };
    },
    rows: () => bench.rows ?? missing("`rows`"),
    now: () => 0,
    sleep() {},
  };
  return observeOn(instrument, bench.parameters ?? {}, bench.state ?? {}, host);
}
