// The lab cannot pull from Docker Hub, so it gets images made from this computer's programs.
import { execFileSync } from 'node:child_process'
import { cpSync, mkdtempSync, realpathSync, rmSync, writeFileSync } from 'node:fs'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import type { FreshLab } from '../../../e2e/lab/freshLab.ts'
import { installMissing } from '../../../scripts/lab/debianPackages.ts'
import { pinnedImage } from '#shared/imageTags.ts'

const scripts = join(import.meta.dirname, '../../../e2e/lab')

/** Runs a command on a host, with the given standard input. */
export type PipeToHost = (input: Buffer, ...command: string[]) => unknown

export const pipeToLab =
  ({ folder }: Pick<FreshLab, 'folder'>, node: string): PipeToHost =>
  (input, ...command) =>
    execFileSync(join(scripts, 'lab.sh'), ['exec', node, ...command], {
      input,
      env: { ...process.env, LAB: folder },
    })

/** Returns a root file system with BusyBox and the program, as a tar archive. */
export const packProgram = (program: string, name = program): Buffer =>
  execFileSync(join(scripts, 'pack-image'), [program, name], { maxBuffer: 2 ** 29 })

export function importImage(
  pipe: PipeToHost,
  image: string,
  archive: Buffer,
  ...instructions: string[]
): void {
  pipe(archive, 'docker', 'import', ...instructions.flatMap((each) => ['-c', each]), '-', image)
}

export const importNginx = (pipe: PipeToHost, image = pinnedImage('nginx')): void =>
  importImage(
    pipe,
    image,
    packProgram('nginx'),
    'CMD ["nginx", "-g", "daemon off;"]',
    'EXPOSE 80',
    'STOPSIGNAL SIGQUIT',
  )

/** The image has the standard library and psycopg2. */
export async function importPython(pipe: PipeToHost, image: string): Promise<void> {
  const missing = await installMissing({ 'python3-psycopg2': ['/usr/lib/python3/dist-packages/psycopg2'] })
  if (missing !== null) throw new Error(`Cannot make the Python image: ${missing}`)
  importImage(pipe, image, packProgram('/usr/bin/python3', 'python'), 'CMD ["python"]')
}

/** The image has npm, and the locked packages of `project` in its cache, so `npm ci` needs no network. */
export function importNode(pipe: PipeToHost, image: string, project: string): void {
  const context = mkdtempSync(join(tmpdir(), 'node-image-'))
  try {
    const npm = execFileSync('sh', ['-c', 'command -v npm'], { encoding: 'utf8' }).trim()
    cpSync(join(realpathSync(npm), '../..'), join(context, 'npm'), { recursive: true })
    cpSync(project, join(context, 'project'), { recursive: true })
    execFileSync('npm', ['ci', '--cache', join(context, 'cache')], { cwd: join(context, 'project') })
    writeFileSync(
      join(context, 'Dockerfile'),
      `FROM node-program
COPY npm /opt/npm
COPY cache /root/.npm
ENV npm_config_offline=true
RUN printf '#!/bin/sh\\nexec node /opt/npm/bin/npm-cli.js "$@"\\n' >/bin/npm && chmod 755 /bin/npm \\
 && echo node:x:1000:1000::/tmp:/bin/sh >>/etc/passwd && echo node:x:1000: >>/etc/group
CMD ["node"]
`,
    )
    importImage(pipe, 'node-program', packProgram(process.execPath, 'node'))
    const archive = execFileSync('tar', ['-C', context, '-c', '.'], { maxBuffer: 2 ** 29 })
    pipe(archive, 'docker', 'build', '-q', '-t', image, '-')
  } finally {
    rmSync(context, { recursive: true })
  }
}
