// Reads incremental backups as the manual describes: with restic, OpenSSL and the passphrase, but without Swarmdeck.
import { execFile } from 'node:child_process'
import { promisify } from 'node:util'
import type { LabS3 } from './labS3.ts'

const execute = promisify(execFile)

/** Runs restic on a repository without changing it, and resolves to its output. Rejects unless restic exits with 0. */
export type PlainRestic = (repository: string, ...args: string[]) => Promise<Buffer>

export function createPlainRestic(
  { place, secretKey, restic }: Omit<LabS3, 'setReachable'>,
  passphrase: string,
): PlainRestic {
  const passwords = new Map<string, Promise<string>>()
  return async (repository, ...args) => {
    const password = passwords.get(repository) ?? derivePassword(passphrase, repository)
    passwords.set(repository, password)
    const env = {
      RESTIC_REPOSITORY: `s3:${place.url}/${place.bucket}/${place.folder}/${repository}`,
      RESTIC_PASSWORD: await password,
      AWS_ACCESS_KEY_ID: place.accessKey,
      AWS_SECRET_ACCESS_KEY: secretKey,
    }
    const options = { env, encoding: 'buffer', maxBuffer: 256 << 20, timeout: 120_000 } as const
    return (await execute(restic, ['--no-cache', '--no-lock', ...args], options)).stdout
  }
}

async function derivePassword(passphrase: string, repository: string): Promise<string> {
  const options = [`pass:${passphrase}`, `salt:${repository}`, 'n:262144', 'r:8', 'p:1']
  const args = ['kdf', '-keylen', '32', ...options.flatMap((each) => ['-kdfopt', each]), 'SCRYPT']
  return (await execute('openssl', args)).stdout.trim()
}
