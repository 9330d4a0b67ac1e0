// Finds and runs the locally installed Docker CLIs.
import { spawn } from 'node:child_process'
import { existsSync } from 'node:fs'
import { tmpdir } from 'node:os'

export interface DockerCli {
  readonly path: string
  /** For example `20.10.24`. */
  readonly version: string
}

export interface CliResult {
  readonly code: number | null
  readonly stdout: string
  readonly stderr: string
}

/** Uses a clean environment, so that local contexts, credentials and variables have no effect. */
export function runCli(
  path: string,
  args: readonly string[],
  folder: string = tmpdir(),
  env: Readonly<Record<string, string>> = {},
): Promise<CliResult> {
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
    child.stdout.on('data', (chunk) => (stdout += String(chunk)))
    child.stderr.on('data', (chunk) => (stderr += String(chunk)))
    child.on('error', reject)
    child.on('close', (code) => resolve({ code, stdout, stderr }))
  })
}

export async function findCli(path: string): Promise<DockerCli | null> {
  if (!existsSync(path)) return null
  try {
    const { code, stdout } = await runCli(path, ['--version'])
    const version = /version (\d+\.\d+\.\d+)/.exec(stdout)?.[1]
    return code === 0 && version !== undefined ? { path, version } : null
  } catch {
    return null
  }
}
