// Resets the shared test swarm before each test file, in case the previous file left the swarm broken.
import { execFileSync } from 'node:child_process'
import { join } from 'node:path'
import { beforeAll } from 'vitest'

const lab = process.env['SWARMDECK_LAB'] ?? ''

beforeAll(() => {
  if (lab === '') return
  const script = join(import.meta.dirname, '../../../e2e/lab/lab.sh')
  const output = execFileSync(script, ['whole'], { env: { ...process.env, LAB: lab }, encoding: 'utf8' })
  process.stdout.write(output)
}, 180_000)
