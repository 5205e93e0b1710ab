// The interfaces of the host. The files in `../wit` have their types, which the engine checks at each call.
declare module "wasi:*";
declare module "inquisitor:*";
