// Reads all that a device has sent by itself, with the times at which it arrived.

import { Unavailable } from "./errors.ts";
import type { Host, Wire } from "./host.ts";
import { concat, decode, encode } from "./values.ts";

/** More bytes than a host keeps, so that one read gets all that has arrived. */
const ALL = 2 << 20;
const MAX_MESSAGE = 64 << 10;

export interface ListenOptions {
  /** Milliseconds for connecting, and for each wait for a message. The default is 2000. */
  timeout?: number;
  /** What is sent once after connecting, to start the stream. */
  start?: string | Uint8Array;
}

/** A frame that a device has sent. `time` is when its last byte reached the host. */
export interface Message {
  bytes: Uint8Array;
  time: Date;
}

/** Gets the unread bytes, which are at least one. Returns the length of the first message, once it can tell. */
type Length = (unread: Uint8Array) => number | undefined;

const endsLine = (byte: number): boolean => byte === 10 || byte === 13;

function lineLength(unread: Uint8Array): number | undefined {
  const end = unread.findIndex((byte, at) => at > 0 && endsLine(byte) && !endsLine(unread[at - 1]));
  return end < 0 ? undefined : end + 1;
}

/** A connection to a device that sends by itself. It stays open, and the host keeps what arrives between two rounds. */
export class Listener {
  private readonly wire: Wire;
  private readonly timeout: number;
  private unread: Uint8Array = new Uint8Array();
  /** For each part of the unread bytes, where it ends and when it arrived. */
  private parts: { end: number; time: number }[] = [];
  private failure?: unknown;
  private isAtLineStart = false;

  constructor(
    private readonly host: Host,
    private readonly address: string,
    { timeout = 2000, start }: ListenOptions = {},
  ) {
    this.wire = host.connect(address, timeout);
    this.timeout = timeout;
    // This read tells the host that the instrument listens.
    this.receive(0);
    if (start !== undefined) this.send(start);
  }

  /** Sends exactly these bytes. */
  send(data: string | Uint8Array): void {
    this.wire.write(encode(data));
  }

  /** As `messages`, for lines that CR or LF ends. Empty lines are skipped, and so is the first, which may lack its start. */
  lines(): { text: string; time: Date }[] {
    const lines = this.messages(lineLength);
    if (lines.length > 0 && !this.isAtLineStart) {
      this.isAtLineStart = true;
      lines.shift();
      if (lines.length === 0) return this.lines();
    }
    return lines.map(({ bytes, time }) => ({ text: decode(bytes).replace(/[\r\n]/g, ""), time }));
  }

  /** All complete messages that have arrived. If there is none, it waits for one. The list is empty if the timeout passes. */
  messages(length: Length): Message[] {
    const until = this.host.now() + this.timeout;
    this.receive(0);
    while (true) {
      const messages = this.split(length);
      if (messages.length > 0) return messages;
      if (this.failure) throw this.failure;
      if (this.unread.length > MAX_MESSAGE) throw new Error(`${this.address} sent more than ${MAX_MESSAGE} bytes without a complete message`);
      const left = until - this.host.now();
      if (left <= 0 || !this.receive(left)) return [];
    }
  }

  /** Returns false if the device stays silent. */
  private receive(wait: number): boolean {
    try {
      const bytes = this.wire.read(wait, ALL);
      if (bytes === "closed") throw new Unavailable(`${this.address} closed the connection`);
      let end = this.unread.length;
      for (const [length, time] of this.wire.arrivals?.() ?? []) {
        end += length;
        this.parts.push({ end, time });
      }
      if (bytes === "silent") return false;
      this.unread = concat([this.unread, bytes]);
      // A recorded conversation has no times.
      if (end < this.unread.length) this.parts.push({ end: this.unread.length, time: Date.now() });
    } catch (error) {
      // The messages that came before the failure are returned first.
      this.failure ??= error;
    }
    return true;
  }

  private split(length: Length): Message[] {
    const messages: Message[] = [];
    let taken = 0;
    let part = 0;
    while (taken < this.unread.length) {
      const rest = this.unread.subarray(taken);
      const count = length(rest) ?? 0;
      if (!(count > 0 && count <= rest.length)) break;
      taken += count;
      while (this.parts[part].end < taken) part++;
      messages.push({ bytes: rest.slice(0, count), time: new Date(this.parts[part].time) });
    }
    this.unread = this.unread.slice(taken);
    this.parts = this.parts.slice(part).map(({ end, time }) => ({ end: end - taken, time }));
    return messages;
  }
}
