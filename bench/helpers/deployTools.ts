// The three ways in which `npm run bench -- up` deploys a project. All run on this computer, and build on the node.
import { execFile } from 'node:child_process'
import { Agent, type RequestOptions } from 'node:https'
import { join } from 'node:path'
import { promisify } from 'node:util'
import { stringify } from 'yaml'
import { noAddress } from '#shared/apps/appAddress.ts'
import { routeLabels, type Proxy } from '#core/proxy/traefikLabels.ts'
import { getPlannedProxy } from '../../src/main/features/stacks/domains/proxySetupStep.ts'
import { proxyImage, proxyName, TASK_SWITCH_ARGS } from '#shared/network/proxyService.ts'
import { toFiles, type OrdinaryProject } from '#testing/compose/ordinaryProjects.ts'
import { httpsSite } from '#testing/compose/siteTraffic.ts'
import { writeFiles } from '#testing/stacks/writeFiles.ts'
import type { LabDocker } from './labDocker.ts'

const execute = promisify(execFile)
const ROOT = join(import.meta.dirname, '../..')
const EMAIL = 'ops@lab.test'
const COMPOSE_NETWORK = 'compose-proxy'
const COMPOSE_PORT = 8443

export interface Deployment {
  readonly name: string
  readonly folder: string
  readonly site: RequestOptions
  readonly deployFirst: () => Promise<unknown>
  readonly deploy: () => Promise<{ readonly stderr: string }>
  /** Runs one of the tool's commands, such as `ps`, in the project's folder. */
  readonly run: (line: string) => Promise<unknown>
}

export function createDeployTools(host: string, { home, env }: LabDocker) {
  const dockerHost = { DOCKER_HOST: `ssh://root@${host}` }
  // For a small context, the classic builder is faster than BuildKit, especially over the slow link.
  const docker = (line: string, cwd = home, SSH_OPTIONS = '') =>
    execute('docker', line.split(' '), {
      cwd,
      env: { ...env, ...dockerHost, DOCKER_BUILDKIT: '0', SSH_OPTIONS },
    })
  // An open connection keeps the slow link's handshakes out of the times.
  const describe = (name: string, port = 443) => ({
    name,
    folder: join(home, name),
    site: httpsSite(`${name}.test`, { host, port, agent: new Agent({ keepAlive: true }) }),
  })

  function withSwarmdeck(name: string, project: OrdinaryProject, checkout = ROOT): Deployment {
    const base = describe(name)
    writeFiles(base.folder, toFiles(project))
    // Each build deletes the code cache of any other.
    const XDG_CACHE_HOME = join(home, '.cache', checkout)
    const options = {
      cwd: base.folder,
      env: { HOME: home, XDG_CACHE_HOME, PATH: process.env['PATH'], ...dockerHost },
    }
    const run = (line: string) =>
      execute(process.execPath, [join(checkout, 'out/main/cli.js'), ...line.split(' ')], options)
    const deployFirst = () => run(`up --domain web=${name}.test --email ${EMAIL}`)
    return { ...base, run, deployFirst, deploy: () => run('up') }
  }

  function withCompose(name: string, project: OrdinaryProject, { sharesConnection = true } = {}): Deployment {
    const base = describe(name, COMPOSE_PORT)
    const labels = toLabels(name, project, { provider: 'docker', network: COMPOSE_NETWORK, certificates: '' })
    writeFiles(base.folder, {
      ...toFiles(project, { labels, networks: ['default', COMPOSE_NETWORK] }),
      'compose.override.yaml': stringify({ networks: { [COMPOSE_NETWORK]: { external: true } } }),
    })
    const run = (line: string) =>
      docker(`compose ${line}`, base.folder, sharesConnection ? '' : '-o ControlPath=none')
    const deploy = () => run('up --build --wait')
    return { ...base, run, deployFirst: deploy, deploy }
  }

  function withRegistry(name: string, project: OrdinaryProject): Deployment {
    const base = describe(name)
    writeFiles(base.folder, { ...project.files, 'compose.yaml': toStackFile(name, project) })
    const run = (line: string) => docker(line, base.folder)
    const deploy = async (flag = '--detach=false') => {
      await run('compose build')
      await run('compose push web')
      return run(`stack deploy ${flag} -c compose.yaml ${name}`)
    }
    // Without a start order, the first tasks fail until the database is ready.
    return { ...base, run, deployFirst: () => deploy('--detach=true'), deploy: () => deploy() }
  }

  /** Compose gets its own Traefik on a bridge network, because an overlay network would slow its containers' start. */
  async function startComposeProxy(): Promise<void> {
    await docker(`network create ${COMPOSE_NETWORK}`)
    const args = [
      `run -d --name ${COMPOSE_NETWORK} --network ${COMPOSE_NETWORK} -p ${COMPOSE_PORT}:443`,
      `-v /var/run/docker.sock:/var/run/docker.sock:ro --entrypoint /traefik ${proxyImage}`,
      '--global.checkNewVersion=false --providers.docker.exposedByDefault=false',
      '--entryPoints.web.address=:80 --entryPoints.websecure.address=:443',
      ...TASK_SWITCH_ARGS.filter((each) => !each.includes('.swarm.')),
    ]
    await docker(args.join(' '))
  }

  return { docker, withSwarmdeck, withCompose, withRegistry, startComposeProxy }
}

/** The peers get the labels that Swarmdeck writes for a domain, including the retries. */
function toLabels(name: string, { site }: OrdinaryProject, overrides: Partial<Proxy> = {}) {
  const proxy = getPlannedProxy({ node: 'node1', email: EMAIL, staging: false, redirect: true, domain: '' })
  if (proxy === null) throw new Error('Traefik’s default settings are invalid.')
  const address = { ...noAddress, domains: [`${name}.test`] }
  return routeLabels(name, { address, login: '', port: site.port }, { ...proxy, ...overrides })
}

/** Makes the edits that `docker stack deploy` needs. The image is built once, and the migration is an unordered job. */
function toStackFile(name: string, project: OrdinaryProject): string {
  const edits: Readonly<Record<string, object>> = {
    web: { build: '.', networks: ['default', proxyName], deploy: { labels: toLabels(name, project) } },
    migrate: { deploy: { mode: 'replicated-job' } },
    // The lab's kernel may lack IPVS.
    db: { deploy: { endpoint_mode: 'dnsrr' } },
  }
  const unsupported = { build: undefined, depends_on: undefined }
  const services = Object.entries(project.services).map(([key, service]) => [
    key,
    { image: `registry.lab:5000/${name}`, ...service, ...unsupported, ...edits[key] },
  ])
  return stringify({
    services: Object.fromEntries(services),
    networks: { [proxyName]: { external: true } },
    volumes: { data: {} },
  })
}
