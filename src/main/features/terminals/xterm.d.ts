// Node finds no named exports in xterm's main files; these ones have them, but no types.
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
