// Swarmdeck imports xterm's ESM builds, because Node cannot detect the named exports of the default builds.
// The ESM builds come without types, so the types are declared here.
declare module '@xterm/headless/lib-headless/xterm-headless.mjs' {
  export { Terminal } from '@xterm/headless'
}
declare module '@xterm/addon-serialize/lib/addon-serialize.mjs' {
  import type { Terminal } from '@xterm/headless'
  export class SerializeAddon {
    activate(terminal: Terminal): void
    dispose(): void
    serialize(): string
  }
}
