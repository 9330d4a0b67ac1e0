// Runs the real Docker Compose. It is installed from conda-forge, unless COMPOSE_PATH names a binary.
import { join } from 'node:path'
import { obtainCondaPackage } from '../../../../scripts/lab/condaForge.ts'
import { isOnPath } from '../../../../scripts/lab/debianPackages.ts'
import { runCli } from '../corpus/dockerCli.ts'
import { FOLDER_PLACEHOLDER, type Command } from './projectFolder.ts'

const configuredBinary = process.env['COMPOSE_PATH'] ?? ''
export const hasCompose = configuredBinary !== '' || isOnPath('micromamba')

export const obtainCompose = async (): Promise<string> =>
  configuredBinary ||
  join(
    await obtainCondaPackage({ name: 'docker-compose', version: '5.5.1', folder: 'bin' }),
    'docker-compose',
  )

/** Returns the output of `config`, which needs no daemon. Throws if Compose rejects the project. */
export async function readComposeModel(
  binary: string,
  { root, folder, args, env }: Command,
): Promise<unknown> {
  const { code, stdout, stderr } = await runCli(binary, [...args, 'config', '--format', 'json'], folder, env)
  if (code !== 0) throw new Error(`Compose rejects the project: ${stderr}`)
  // Compose escapes each dollar sign, so that its output is a valid Compose file.
  return JSON.parse(stdout.replaceAll('$$', '$').replaceAll(root, FOLDER_PLACEHOLDER))
}
