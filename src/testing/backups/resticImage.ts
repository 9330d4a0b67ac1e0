// Builds a substitute for restic's official image from conda-forge's restic and Debian's BusyBox. The official
// image is Alpine with the entry point /usr/bin/restic. The substitute lacks its CA certificates, jq and SSH client.
import { execFileSync } from 'node:child_process'
import {
  chmodSync,
  cpSync,
  existsSync,
  mkdirSync,
  realpathSync,
  rmSync,
  symlinkSync,
  writeFileSync,
} from 'node:fs'
import { dirname, join } from 'node:path'
import { obtainCondaPackage } from '../../../scripts/lab/condaForge.ts'

const VERSION = '0.18.1'
const BUSYBOX = '/bin/busybox'
/** Unlike the official binary, conda-forge's needs the ELF loader. It needs no libraries. */
const LOADERS = ['/lib64/ld-linux-x86-64.so.2', '/lib/ld-linux-aarch64.so.1']

export interface Restic {
  /** The path of the binary on this computer. */
  readonly program: string
  /** The path of the image's root file system, as a tar file. */
  readonly archive: string
  /** The arguments of `docker` that create the image from the archive on stdin. */
  readonly importArgs: readonly string[]
}

export async function obtainRestic(): Promise<Restic> {
  const folder = await obtainCondaPackage({
    name: 'restic',
    version: VERSION,
    folder: 'bin',
    prepare: packImage,
  })
  const changes = [
    'ENTRYPOINT ["/usr/bin/restic"]',
    'ENV PATH=/usr/local/sbin:/usr/local/bin:/usr/sbin:/usr/bin:/sbin:/bin',
  ]
  return {
    program: join(folder, 'restic'),
    archive: join(folder, 'image.tar'),
    importArgs: ['import', ...changes.map((each) => `--change=${each}`), '-', `restic/restic:${VERSION}`],
  }
}

function packImage(folder: string): void {
  const root = join(folder, 'root')
  const copy = (from: string, to = from): void => cpSync(realpathSync(from), join(root, to))
  for (const name of ['etc', 'home', 'media', 'mnt', 'opt', 'root', 'run', 'srv', 'tmp', 'var'])
    mkdirSync(join(root, name), { recursive: true })
  chmodSync(join(root, 'tmp'), 0o1777)
  writeFileSync(join(root, 'etc/passwd'), 'root:x:0:0:root:/root:/bin/sh\n')
  writeFileSync(join(root, 'etc/group'), 'root:x:0:root\n')
  copy(join(folder, 'restic'), '/usr/bin/restic')
  for (const path of [BUSYBOX, ...LOADERS.filter((each) => existsSync(each))]) copy(path)
  for (const applet of execFileSync(BUSYBOX, ['--list-full'], { encoding: 'utf8' }).trim().split('\n')) {
    const link = join(root, applet)
    mkdirSync(dirname(link), { recursive: true })
    if (!existsSync(link)) symlinkSync(BUSYBOX, link)
  }
  execFileSync('tar', ['-C', root, '--owner=0', '--group=0', '-cf', join(folder, 'image.tar'), '.'])
  rmSync(root, { recursive: true })
}
