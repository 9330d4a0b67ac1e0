// Downloads 100 MB from the npm registry.
import { execFileSync } from 'node:child_process'
import { hash } from 'node:crypto'
import { mkdtempSync, rmSync } from 'node:fs'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { expect, it, onTestFinished } from 'vitest'
import { NODE_VERSION } from '#core/platform/nodeVersions.ts'
import { MAX_NODE_BYTES, NODE_CHECKSUMS } from './nodeRuntime.ts'

it.for(Object.entries(NODE_CHECKSUMS))(
  'pins the checksum of the published Node.js for %s',
  { tags: 'posix', timeout: 300_000 },
  ([architecture, checksum]) => {
    const cwd = mkdtempSync(join(tmpdir(), 'swarmdeck-node-'))
    onTestFinished(() => rmSync(cwd, { recursive: true }))
    const run = (program: string, ...args: string[]) =>
      execFileSync(program, args, { cwd, maxBuffer: MAX_NODE_BYTES })

    const archive = String(
      run('npm', 'pack', '--silent', `node-linux-${architecture}@${NODE_VERSION}`),
    ).trim()

    expect(hash('sha256', run('tar', '-xzOf', archive, 'package/bin/node'))).toBe(checksum)
  },
)
