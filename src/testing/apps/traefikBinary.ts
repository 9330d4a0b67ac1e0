// Provides a real Traefik for tests. It is installed from conda-forge, unless TRAEFIK_PATH names a binary.
import { join } from 'node:path'
import { obtainCondaPackage } from '../../../scripts/lab/condaForge.ts'
import { isOnPath } from '../../../scripts/lab/debianPackages.ts'

const configuredBinary = process.env['TRAEFIK_PATH'] ?? ''
export const hasTraefik = configuredBinary !== '' || isOnPath('micromamba')

export const obtainTraefik = async (): Promise<string> =>
  configuredBinary ||
  join(await obtainCondaPackage({ name: 'traefik', version: '3.7.1', folder: 'bin' }), 'traefik')
