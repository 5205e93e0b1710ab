/** The device is not there now. The host tries again, as the manifest's retry policy says. Any other error is final. */
export class Unavailable extends Error {}

/** A parameter is wrong. The host underlines it in the manifest. */
export class InvalidParameter extends Error {
  constructor(
    readonly parameter: string,
    message: string,
  ) {
    super(message);
  }
}
