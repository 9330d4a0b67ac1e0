// A fake Host that runs scripts with a real `sh`, in a temporary folder that stands for the server's root folder.
// Absolute paths in a script are moved into that folder. The PATH has only file and text tools and the test's
// fake programs, so a script cannot reach this computer's firewall, services or accounts.
import { spawnSync } from 'node:child_process'
import * as fs from 'node:fs'
import { tmpdir } from 'node:os'
import { dirname, join } from 'node:path'
import { onTestFinished } from 'vitest'
import { fakeHost } from './fakeHost.ts'

const REAL_PROGRAMS =
  `sh cat chmod cp cut date dirname du find flock grep gzip head install mkdir mktemp mv readlink
  rm sed seq sha256sum sort tail timeout tr`.split(/\s+/)
const SYSTEM_PATH = /(?<![\w.}/-])\/(?=(?:bin|boot|etc|home|lib|opt|proc|root|run|sbin|srv|sys|usr|var)\b)/g

export type SandboxHost = ReturnType<typeof createSandboxHost>

/** @param programs the shell code of each fake program. It can call `refuse` for unexpected arguments. */
export function createSandboxHost(programs: Readonly<Record<string, string>>) {
  const root = fs.mkdtempSync(join(tmpdir(), 'swarmdeck-test-'))
  onTestFinished(() => fs.rmSync(root, { recursive: true, force: true, maxRetries: 3 }))
  // The scripts do not quote their constant paths.
  if (!/^[\w/.-]+$/.test(root)) throw new Error(`The temporary folder ${root} has special characters.`)
  const confine = (text: string): string => text.replaceAll(SYSTEM_PATH, `${root}/`)
  const exists = (path: string): boolean => fs.existsSync(root + path)
  const remove = (path: string): void => fs.rmSync(root + path, { recursive: true, force: true })

  /** Returns null if the file does not exist. */
  const read = (path: string): string | null =>
    exists(path) ? fs.readFileSync(root + path, 'utf8').replaceAll(root, '') : null

  /** A path that ends with a slash creates a folder. */
  function write(files: Readonly<Record<string, string>>, mode = 0o644): void {
    for (const [path, text] of Object.entries(files)) {
      fs.mkdirSync(dirname(`${root}${path}-`), { recursive: true })
      if (path.endsWith('/')) continue
      // Writing through a link would overwrite the real program.
      remove(path)
      fs.writeFileSync(root + path, confine(text), { mode })
    }
  }

  /** @param name a program's name, or its absolute path */
  function setProgram(name: string, code: string): void {
    const lines = [
      '#!/bin/sh',
      'call="${0##*/} $*"; echo "$call" >>/run/calls',
      'refuse() { echo "Unexpected call: $call" >&2; exit 64; }',
      code,
    ]
    write({ [name.startsWith('/') ? name : `/bin/${name}`]: lines.join('\n') }, 0o755)
  }

  write({ '/bin/': '', '/root/': '', '/run/calls': '' })
  for (const name of REAL_PROGRAMS)
    fs.symlinkSync(
      join(fs.existsSync(`/usr/bin/${name}`) ? '/usr/bin' : '/bin', name),
      join(root, 'bin', name),
    )
  for (const [name, code] of Object.entries({ sync: '', sleep: '', ...programs })) setProgram(name, code)

  function run(script: string, input = '') {
    const { status, stdout, stderr } = spawnSync('/bin/sh', ['-c', confine(script)], {
      cwd: join(root, 'root'),
      env: { PATH: join(root, 'bin'), HOME: join(root, 'root') },
      input: Buffer.from(confine(input), 'latin1'),
      encoding: 'latin1',
      timeout: 30_000,
    })
    return { code: status, stdout: stdout.replaceAll(root, ''), stderr: stderr.replaceAll(root, '') }
  }

  return Object.assign(fakeHost({ run: (script, _, { input }) => run(script, input) }), {
    root,
    run,
    read,
    write,
    exists,
    remove,
    setProgram,
    list: (path: string): string[] => fs.readdirSync(root + path).sort(),
    /** The command lines of the fake programs that have run. */
    calls: (): string[] => (read('/run/calls') ?? '').trimEnd().split('\n'),
  })
}
