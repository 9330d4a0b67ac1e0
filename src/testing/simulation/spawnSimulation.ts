import { spawn } from 'node:child_process'
import { join } from 'node:path'
import { text } from 'node:stream/consumers'
import { expect, onTestFinished } from 'vitest'

/** Runs the matching scenarios in a separate process, because the simulation replaces the clock and the network. */
export async function expectScenariosToPass(...patterns: string[]): Promise<void> {
  const child = spawn(process.execPath, [join(import.meta.dirname, 'main.ts'), ...patterns])
  onTestFinished(() => void child.kill())
  const [output, errors] = await Promise.all([text(child.stdout), text(child.stderr)])
  if (!/^(\d+) of \1 scenarios passed/m.test(output)) expect.fail(output + errors)
}
