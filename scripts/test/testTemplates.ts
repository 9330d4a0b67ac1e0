// `npm run test:all -- --templates`: deploys every built-in template with its real images on a one-node test swarm.
// That swarm runs a separate Docker Engine, so a Docker installation on this computer is not used.
//   npm run test:all -- --templates ntfy ghost       only these templates
//   npm run test:all -- --templates --image IMAGE    replaces every image with IMAGE, to test this script itself
//
// While the test runs, IP forwarding and one NAT rule connect the lab to the internet. A template passes if its tasks
// stay healthy and every address in its first-visit note responds. The lab's kernel may lack IPVS, so the test uses DNS
// round robin and host ports. It does not cover the routing mesh, domains, certificates or logging in.
import { mkdirSync } from 'node:fs'
import { join } from 'node:path'
import { parseArgs } from 'node:util'
import { pinnedImage, pinnedImages } from '#shared/imageTags.ts'
import { installMissing, labPackages } from '../lab/debianPackages.ts'
import { type RunningLab, startLab, whyNoLab } from '../lab/labControl.ts'
import { root } from '../nodeVersion.mjs'
import { run, stopAll } from '../processes.ts'
import { formatSummary } from './testReports.ts'
import { vitest } from './testRunners.ts'

const { values, positionals: ids } = parseArgs({
  options: { image: { type: 'string' } },
  allowPositionals: true,
})
const { image } = values

let lab: RunningLab | undefined
process.on('exit', () => {
  stopAll()
  lab?.down()
})
for (const signal of ['SIGINT', 'SIGTERM', 'SIGHUP']) process.on(signal, () => process.exit(130))

if (image === undefined) {
  const unreachable = await findUnreachableRegistries()
  if (unreachable.length > 0) exitWithError(`${unreachable.join(' and ')} cannot be reached`)
}
const installError = await installMissing(labPackages)
const noLabReason = await whyNoLab()
if (noLabReason !== null) exitWithError(`${noLabReason}${installError === null ? '' : ` (${installError})`}`)

lab = await startLab({ hosts: 1, name: 'tmpl', range: 240 })
if (image === undefined) await connectToRegistries(lab)
mkdirSync(join(root, 'test-results', 'reports'), { recursive: true })
const { counts } = await vitest('templates', ['templates'], {
  env: { ...lab.env, ...(image === undefined ? {} : { SWARMDECK_TEMPLATE_IMAGE: image }) },
  ...(ids.length === 0 ? {} : { grep: `^(${ids.join('|')})$` }),
  show: true,
})
if (image !== undefined) process.stdout.write(`No real image was tested: ${image} replaced them all.\n`)
const isComplete = counts.passed + counts.failed >= Math.max(1, new Set(ids).size)
if (!isComplete) process.stdout.write(`Not every template ran. Check the ids: ${ids.join(', ')}\n`)
process.stdout.write(`${formatSummary(counts)}\n`)
process.exitCode = counts.failed === 0 && isComplete ? 0 : 1

/** Exits with an error, so that a run without any tests does not appear to pass. */
function exitWithError(reason: string): never {
  process.stderr.write(`No template was tested: ${reason}.\n`)
  process.exit(1)
}

async function findUnreachableRegistries(): Promise<string[]> {
  const hosts = new Set(
    pinnedImages.map((each) => /^([^/]+\.[^/]+)\//.exec(each)?.[1] ?? 'registry-1.docker.io'),
  )
  const results = await Promise.all(
    [...hosts].map(async (host) => {
      const response = await fetch(`https://${host}/v2/`, { signal: AbortSignal.timeout(15_000) }).catch(
        () => null,
      )
      // A 401 counts as reachable, because registries return it to anonymous clients.
      return response?.ok === true || response?.status === 401 ? [] : [host]
    }),
  )
  return results.flat()
}

async function connectToRegistries({ folder }: RunningLab): Promise<void> {
  const options = { env: { ...process.env, LAB: folder }, timeout: 180_000 }
  for (const args of [
    ['uplink', 'on'],
    ['exec', 'node1', 'docker', 'pull', pinnedImage('alpine')],
  ]) {
    const { code, output } = await run(join(root, 'e2e', 'lab', 'lab.sh'), args, options)
    if (code !== 0)
      exitWithError(
        `the lab cannot pull images.\n${output.trim()}\nIt needs a name server in /etc/resolv.conf that is not on loopback, and a firewall that allows forwarding`,
      )
  }
}
