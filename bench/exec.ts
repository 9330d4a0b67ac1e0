// Times `swarmdeck exec` on a worker as a whole process, and compares it with `docker -H ssh://WORKER exec`.
import { execFile } from 'node:child_process'
import { writeFileSync } from 'node:fs'
import { cpus, loadavg } from 'node:os'
import { join } from 'node:path'
import { promisify } from 'node:util'
import { ensureBuilt } from '../scripts/ensureBuilt.ts'
import { compareRuns } from './helpers/compareRuns.ts'
import { findLab } from './helpers/findLab.ts'
import { createLabDocker } from './helpers/labDocker.ts'
import { formatTable } from './helpers/stats.ts'

const execute = promisify(execFile)
const CLI = join(import.meta.dirname, '../out/main/cli.js')
const BYTES = 1_000_000_000
const STARTS = 15

export async function bench({ rounds = 3 }: { rounds?: number }): Promise<void> {
  await ensureBuilt()
  const lab = await findLab(2)
  const { home, env, close } = createLabDocker(lab)
  const shell = async (script: string) => {
    const options = { env: { HOME: home, DOCKER_CONFIG: home, PATH: env['PATH'] } }
    return (await execute('bash', ['-o', 'pipefail', '-c', script], options)).stdout.trim()
  }
  const [manager, worker] = [11, 12].map((host) => `-H ssh://root@${lab.net}.${host}`)
  try {
    await shell(
      `docker ${manager} service create -q --name benchexec_web --label com.docker.stack.namespace=benchexec --constraint node.hostname==node2 registry.lab:5000/web:1.0`,
    )
    const container = await shell(`docker ${worker} ps -qf name=benchexec_web`)
    const compare = (count: number, toScript: (exec: string) => string, expected: string) => {
      const toRun = (exec: string) => async () => {
        const output = await shell(toScript(exec))
        if (output !== expected) throw new Error(`${toScript(exec)} printed ${output}.`)
      }
      return compareRuns(count, [
        toRun(`"${process.execPath}" "${CLI}" exec ${manager} -p benchexec web`),
        toRun(`docker ${worker} exec -i ${container}`),
      ])
    }
    const zeros = `head -c ${BYTES} /dev/zero`
    const rows = [
      ['`true`', ...(await compare(STARTS, (exec) => `${exec} busybox true </dev/null`, ''))],
      [
        '1 GB of output',
        ...(await compare(rounds, (exec) => `${exec} ${zeros} </dev/null | wc -c`, `${BYTES}`)),
      ],
      [
        '1 GB of input',
        ...(await compare(rounds, (exec) => `${zeros} | ${exec} sh -c 'cat >/dev/null'`, '')),
      ],
    ]
    const text = [
      '# swarmdeck exec',
      '',
      `\`npm run bench -- exec --rounds ${rounds}\`. Medians of ${STARTS} starts, and of one transfer per round, for a task on a worker.`,
      'Swarmdeck logs in to the manager to find the task, and then to the worker. Docker is given the worker and the container.',
      `${cpus().length} CPUs (${cpus()[0]?.model ?? 'unknown'}), load ${loadavg()[0]?.toFixed(1) ?? '?'}.`,
      '',
      formatTable(['Command', 'Swarmdeck', '`docker -H ssh://WORKER exec`', 'Ratio'], rows),
      '',
    ].join('\n')
    console.log(text)
    writeFileSync(join(import.meta.dirname, 'results/exec.md'), text)
  } finally {
    await shell(`docker ${manager} service rm benchexec_web`).catch(() => {})
    close()
    lab.down()
  }
}
