import { Unavailable } from "./errors.ts";
import type { Host, Wire } from "./host.ts";
import { concat, decode, encode } from "./values.ts";

/** A device that never ends its line must not fill the memory. */
const MAX_LINE = 64 << 10;

export interface ConnectOptions {
  /** Milliseconds for connecting, and then for each whole answer. The default is 2000. */
  timeout?: number;
  /** What `query` appends. Its last character also ends the device's lines. The default is "\n". */
  ending?: "\n" | "\r" | "\r\n";
}

/** A connection to a device, over TCP or a serial port. It is closed when `observe` returns. */
export class Connection {
  private readonly wire: Wire;
  private readonly timeout: number;
  private readonly ending: string;
  private unread: Uint8Array = new Uint8Array();
  private isOpen = true;

  constructor(
    private readonly host: Host,
    private readonly address: string,
    { timeout = 2000, ending = "\n" }: ConnectOptions = {},
  ) {
    [this.wire, this.timeout, this.ending] = [host.connect(address, timeout), timeout, ending];
  }

  /** Sends exactly these bytes. */
  send(data: string | Uint8Array): void {
    this.open().write(encode(data));
  }

  /** Sends a line, and returns the next one. */
  query(question: string): string {
    this.send(question + this.ending);
    return this.line();
  }

  /** The next line, without its ending. */
  line(): string {
    const line = this.receive(() => {
      const end = this.unread.indexOf(this.ending.charCodeAt(this.ending.length - 1));
      if (end < 0 && this.unread.length > MAX_LINE) throw new Error(`${this.address} sent ${MAX_LINE} bytes without an end of line`);
      return end < 0 ? Infinity : end + 1;
    });
    return decode(line).replace(/^[\r\n]|[\r\n]+$/g, "");
  }

  /** The next `count` bytes. */
  bytes(count: number): Uint8Array {
    return this.receive(() => count);
  }

  close(): void {
    if (this.isOpen) this.wire.close();
    this.isOpen = false;
  }

  private open(): Wire {
    if (!this.isOpen) throw new Error(`the connection to ${this.address} is closed; connect anew in each call of observe`);
    return this.wire;
  }

  private receive(length: () => number): Uint8Array {
    const end = this.host.now() + this.timeout;
    while (this.unread.length < length()) {
      const left = end - this.host.now();
      const more = left > 0 ? this.open().read(left) : "silent";
      if (typeof more === "string") {
        const what = more === "closed" ? "closed the connection" : `did not answer within ${this.timeout} ms`;
        const begun = this.unread.length > 0 ? `; it had sent ${JSON.stringify(decode(this.unread.subarray(0, 80)))}` : "";
        throw new Unavailable(`${this.address} ${what}${begun}`);
      }
      this.unread = concat([this.unread, more]);
    }
    const message = this.unread.slice(0, length());
    this.unread = this.unread.subarray(message.length);
    return message;
  }
}
