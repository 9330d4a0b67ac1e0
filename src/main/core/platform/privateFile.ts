// Files that only this OS account may read. In browser mode, they hold the access token and the encryption key.
import { closeSync, fstatSync, mkdirSync, openSync, readFileSync, writeFileSync } from 'node:fs'
import { dirname, join } from 'node:path'
import { isAccessibleToOthers } from './fileModes.ts'

/** `option` is the CLI flag that names the file, and `generate` returns the content for a new file. */
export interface PrivateFileSpec {
  readonly option: string
  /** The name of the systemd credential. */
  readonly credential: string
  readonly generate: () => string
}

/**
 * Reads the file at `path`, and creates it with mode 600 if it is missing.
 * If `path` is null, reads the file that systemd provides through `LoadCredential`. Returns null if systemd
 * provides no file.
 * The error messages are written for the user.
 */
export function readPrivateFile(
  { option, credential, generate }: PrivateFileSpec,
  path: string | null,
  env: Readonly<Record<string, string | undefined>>,
): { readonly path: string; readonly text: string; readonly isNew: boolean } | null {
  const credentialsDir = env['CREDENTIALS_DIRECTORY']
  if (path === null) {
    // Do not check the permissions of a systemd credential. systemd grants access through ACLs, which make
    // the file mode look as if the group had access.
    const credentialPath = credentialsDir === undefined ? null : join(credentialsDir, credential)
    const text = credentialPath === null ? null : readIfExists(credentialPath)
    return credentialPath === null || text === null
      ? null
      : { path: credentialPath, text: text.trim(), isNew: false }
  }
  try {
    const existing = readIfExists(path, (mode, owner) => {
      const isOwnedByOtherUser = process.getuid !== undefined && owner !== process.getuid() && owner !== 0
      const isSystemdCredential = credentialsDir !== undefined && path.startsWith(join(credentialsDir, '/'))
      if (isSystemdCredential || (!isAccessibleToOthers(mode) && !isOwnedByOtherUser)) return
      throw new Error(
        isOwnedByOtherUser
          ? `${path} belongs to another account.`
          : `Other accounts can read ${path}. Run \`chmod 600 ${path}\`, or choose another file for ${option}.`,
      )
    })
    if (existing !== null) return { path, text: existing.trim(), isNew: false }
    mkdirSync(dirname(path), { recursive: true, mode: 0o700 })
    const text = generate()
    writeFileSync(path, `${text}\n`, { mode: 0o600, flag: 'wx' })
    return { path, text, isNew: true }
  } catch (error) {
    if (!(error instanceof Error) || !('code' in error)) throw error
    throw new Error(`${option} ${path} cannot be used: ${error.message}.`, { cause: error })
  }
}

function readIfExists(path: string, check: (mode: number, owner: number) => void = () => {}): string | null {
  let file: number
  try {
    file = openSync(path, 'r')
  } catch (error) {
    if (error instanceof Error && 'code' in error && error.code === 'ENOENT') return null
    throw error
  }
  try {
    const { mode, uid } = fstatSync(file)
    check(mode, uid)
    return readFileSync(file, 'utf8')
  } finally {
    closeSync(file)
  }
}
