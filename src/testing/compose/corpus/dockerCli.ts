// For tests: the docker CLIs of this machine, and what they send when they deploy a stack file.
import { spawn } from 'node:child_process'
import { existsSync } from 'node:fs'
import { tmpdir } from 'node:os'

export interface DockerCli {
  readonly path: string
  /** As in `20.10.24`. */
  readonly version: string
}

export interface CliAnswer {
  readonly code: number | null
  readonly stdout: string
  readonly stderr: string
}

/** Runs a CLI with an environment of its own, so that no context, login or variable of the machine gets in. */
export function runCli(
  path: string,
  args: readonly string[],
  folder: string = tmpdir(),
  env: Readonly<Record<string, string>> = {},
): Promise<CliAnswer> {
  return new Promise((resolve, reject) => {
    const child = spawn(path, args, {
      cwd: folder,
      env: {
        PATH: '/usr/bin:/bin',
        HOME: tmpdir(),
        DOCKER_CONFIG: `${tmpdir()}/no-such-docker-config`,
        ...env,
      },
      stdio: ['ignore', 'pipe', 'pipe'],
    })
    let stdout = ''
    let stderr = ''
    child.stdout.on('data', (piece) => (stdout += String(piece)))
    child.stderr.on('data', (piece) => (stderr += String(piece)))
    child.on('error', reject)
    child.on('close', (code) => resolve({ code, stdout, stderr }))
  })
}

/** Null where there is no CLI at `path`. */
export async function cliAt(path: string): Promise<DockerCli | null> {
  if (!existsSync(path)) return null
  try {
    const { code, stdout } = await runCli(path, ['--version'])
    const version = /version (\d+\.\d+\.\d+)/.exec(stdout)?.[1]
    return code === 0 && version !== undefined ? { path, version } : null
  } catch {
    return null
  }
}
