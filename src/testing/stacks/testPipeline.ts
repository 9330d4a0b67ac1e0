// Runs commands in this process as a pipeline does: each run starts without saved data.
import { mkdtempSync, rmSync, writeFileSync } from 'node:fs'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { onTestFinished } from 'vitest'
import { parseCommand } from '../../cli/arguments.ts'
import { runCommand } from '../../cli/stack/runCommand.ts'
import { createPrinter, type Terminal } from '../../cli/stack/terminal.ts'
import { fakeStreams } from './fakeStreams.ts'

export function testPipeline(address: string) {
  const folder = mkdtempSync(join(tmpdir(), 'swarmdeck-pipeline-'))
  onTestFinished(() => rmSync(folder, { recursive: true, force: true }))
  const write = (path: string, text: string) => writeFileSync(join(folder, path), text)
  /** Checks the exit code, and returns the output of both streams. */
  async function run(
    code: number,
    line: string,
    { onOutput, env, ...terminal }: Partial<Terminal> & { onOutput?: (text: string) => void } = {},
  ): Promise<string> {
    const command = parseCommand(line.split(' '))
    if (command.kind !== 'stack') throw new Error(`Not a stack command: ${line}`)
    let output = ''
    const append = (text: string): void => {
      output += text
      onOutput?.(text)
    }
    const print = createPrinter({ write: append }, {})
    const actual = await runCommand(command.verb, command.args, {
      homeDir: folder,
      cwd: folder,
      out: print,
      err: print,
      ...fakeStreams(),
      confirm: null,
      interrupt: new AbortController().signal,
      env: { CI: 'true', DOCKER_HOST: address, ...env },
      ...terminal,
    })
    if (actual !== code) throw new Error(`${line} exited with ${actual}:\n${output}`)
    return output
  }
  return { folder, write, run }
}
