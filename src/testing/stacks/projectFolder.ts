// A Compose project in a temporary folder, and the commands that a user runs in it.
import { mkdtempSync, readFileSync, realpathSync, rmSync } from 'node:fs'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { onTestFinished } from 'vitest'
import { parseCommand } from '../../cli/arguments.ts'
import { runCommand } from '../../cli/stack/runCommand.ts'
import { createPrinter, type Terminal } from '../../cli/stack/terminal.ts'
import { fakeStreams } from './fakeStreams.ts'
import { writeFiles, type Files } from './writeFiles.ts'

export { writeFiles, type Files }

/** The folder is removed when the test ends. */
export function createProjectFolder(name: string, files: Files, defaults: Partial<Terminal> = {}) {
  const parent = realpathSync(mkdtempSync(join(tmpdir(), 'swarmdeck-project-')))
  onTestFinished(() => rmSync(parent, { recursive: true, force: true }))
  const folder = join(parent, name)
  writeFiles(folder, files)
  return {
    folder,
    write: (changed: Files) => writeFiles(folder, changed),
    /** Runs a command such as `up --dry-run`. `onOutput` sees the messages as they are printed. */
    async run(
      line: string | readonly string[],
      { onOutput, ...overrides }: Partial<Terminal> & { onOutput?: (text: string) => void } = {},
    ) {
      const command = parseCommand(typeof line === 'string' ? line.split(' ') : line)
      if (command.kind !== 'stack') throw new Error(`Not a stack command: ${String(line)}`)
      const output = { out: '', err: '' }
      const streams = fakeStreams('', (stream, bytes) => {
        output[stream] += bytes.toString()
        onOutput?.(bytes.toString())
      })
      const code = await runCommand(command.verb, command.args, {
        homeDir: parent,
        cwd: folder,
        out: createPrinter(streams.stdout, {}),
        err: createPrinter(streams.stderr, {}),
        ...streams,
        confirm: null,
        interrupt: new AbortController().signal,
        ...defaults,
        ...overrides,
        env: { ...defaults.env, ...overrides.env },
      })
      return { code, ...output }
    },
  }
}

/** Returns the terminal of a user who has the lab's key, and knows the host keys of `nodes`. */
export function labTerminal(
  { folder, net }: { readonly folder: string; readonly net: string },
  nodes: readonly number[] = [1, 2, 3],
) {
  const homeDir = mkdtempSync(join(tmpdir(), 'swarmdeck-home-'))
  onTestFinished(() => rmSync(homeDir, { recursive: true, force: true }))
  const knownHost = (node: number): string =>
    `${net}.${10 + node} ${readFileSync(join(folder, `node${node}`, 'host_key.pub'), 'utf8')}`
  writeFiles(homeDir, {
    '.ssh/known_hosts': nodes.map(knownHost).join(''),
    '.ssh/config': `IdentityFile ${join(folder, 'id_ed25519')}\n`,
  })
  return { homeDir, env: { DOCKER_HOST: `ssh://root@${net}.11` } }
}
