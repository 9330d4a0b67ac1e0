// Node cannot detect named exports in xterm's main files. These ESM builds have them but lack types.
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
