import { recordIn } from '../../../shared/apps/appRecord.ts'
import { shellLine } from '../../../shared/text/shellQuote.ts'
import { preciseBytes } from '../../../shared/text/units.ts'
import { storeIn, swarmRegistry } from '../../../shared/apps/swarmRegistry.ts'
import { consequence, counted, listed } from '../../core/actions/consequence.ts'
import type { PreviewBody } from '../../core/actions/define.ts'
import type { Engine } from '../../core/docker/engine.ts'
import { readService } from '../../core/state/read/rawService.ts'
import { sentFor } from './lookAtSource.ts'
import { replacing, type DeployApp } from './appSpec.ts'
import { noAddress, routeLabels } from '../../core/proxy/proxy.ts'
import { joining } from './appNetworks.ts'
import { staysThere } from './appVolumes.ts'
import { secretsFor } from './buildSecrets.ts'
import { planDeploy, type DeployPlan } from './planDeploy.ts'
import { whyNotPushed } from './registry/useRegistry.ts'
import { autoDeployWaits, newestBeside } from './skipNewest.ts'
import type { AppTools } from './tools.ts'

/** Throws the `deployApp` errors that can be detected before the build. */
export async function previewDeploy(
  engine: Engine,
  wish: DeployApp,
  tools: AppTools,
  signal: AbortSignal,
): Promise<PreviewBody> {
  const { app, port } = wish
  const plan = await planDeploy(engine, wish, tools, signal)
  const { files, bytes } = await sentFor(tools.context(wish.context), plan.action.dockerfile)
  const { action, existing, builder, others, registry, around, target, buildArgs, data } = plan
  const store = registry === '' ? storeIn((await tools.picture(signal)).services.values()) : undefined
  const notPushed = store === undefined ? null : whyNotPushed(store, builder.node)
  const given = Object.keys(buildArgs)
  const unreached = tools.unreached()
  const apart = others.filter(({ id }) => unreached.has(id)).map(({ hostname }) => hostname)
  const having = others.length + 1 - apart.length
  const isThere = existing !== undefined
  const record = recordIn(existing?.labels ?? {})
  const command = action.before ?? record?.before ?? ''
  const kept = plan.keptSecrets
  const { missing } = secretsFor({ dockerfile: action.dockerfile, given: action.buildSecrets, kept })
  const pinnedTo = around.volumes?.pinnedTo ?? record?.pinnedTo ?? ''
  const domains = action.address?.domains ?? (action.domain ? [action.domain] : [])
  const hasAddress = (action.address ?? action.domain) !== undefined
  return {
    title: isThere ? `Deploy a new version of ${app}?` : `Create ${app}?`,
    intro: `Commit ${action.commit.slice(0, 12)} of ${action.source.url}.`,
    consequences: [
      ...(action.saveDockerfile
        ? [
            consequence(
              'busy',
              `The Dockerfile is committed to ${action.source.ref || 'the default branch'}.`,
              'That commit is built. It stays in the repository when the app is removed.',
            ),
          ]
        : []),
      ...(around.isProxyComing === true && action.proxy !== undefined
        ? [
            consequence(
              'busy',
              `Traefik starts on ${action.proxy.node} and takes ports 80 and 443.`,
              'Traefik gets access to the Docker socket, so anyone who compromises it controls the swarm.',
            ),
          ]
        : []),
      consequence(
        'busy',
        `${builder.node.hostname} builds the image from ${counted(files, 'file')} (${preciseBytes(bytes)}).`,
        [builder.because, target === '' ? '' : `The Dockerfile stage ${target} becomes the image.`]
          .filter(Boolean)
          .join(' '),
      ),
      ...(given.length === 0
        ? []
        : [
            consequence(
              'ok',
              `The build reads ${listed(given)}.`,
              'A later change takes effect with the next build.',
            ),
          ]),
      ...(missing.length === 0
        ? []
        : [
            consequence(
              'warn',
              `The Dockerfile reads ${counted(missing.length, 'secret')} that ${missing.length === 1 ? 'is' : 'are'} not set: ${listed(missing)}.`,
              'Enter them as build secrets. Otherwise their files will be empty.',
            ),
          ]),
      registry === ''
        ? consequence(
            'ok',
            `${counted(having, 'node')} ${having === 1 ? 'has' : 'get'} the image${having === 1 ? '' : ' through SSH'}.`,
            'Only missing layers are copied. Nodes that join later get the image within minutes while Swarmdeck is running.',
          )
        : registry === swarmRegistry
          ? consequence(
              'ok',
              'The image is pushed to the swarm’s registry.',
              'Nodes that join later pull it from there.',
            )
          : consequence(
              'ok',
              `The image is pushed to ${registry}.`,
              (await tools.logins(plan.image)) === null
                ? 'No credentials are saved for this registry, so the push is anonymous.'
                : 'The saved credentials are used. Nodes that join later can also pull the image.',
            ),
      ...(notPushed === null ? [] : [consequence('warn', notPushed, 'This version is not pushed there.')]),
      ...(registry === '' && apart.length > 0
        ? [
            consequence(
              'warn',
              `No task starts on ${listed(apart)}.`,
              'Swarmdeck cannot copy the image there: connect these nodes first, or use a registry.',
            ),
          ]
        : []),
      ...(command === ''
        ? []
        : [
            consequence(
              'busy',
              `“${command}” runs once before the new version starts.`,
              'If it fails, the previous version keeps running.',
            ),
          ]),
      existing !== undefined
        ? consequence(
            'busy',
            replacing((await readService(engine, existing.id, signal)).Spec),
            'If they fail, Docker rolls back.',
          )
        : consequence(
            'busy',
            `${app} starts ${counted(action.replicas ?? 1, 'task')}.`,
            `${action.memoryLimit ? `${preciseBytes(action.memoryLimit)} each. ` : ''}Requests go to port ${port}.`,
          ),
      ...(data === null || (action.volumes?.length && (action.replicas ?? 1) < 2)
        ? []
        : [
            action.volumes?.length
              ? consequence(
                  'warn',
                  `${app} stores data in ${data.because}, which several tasks cannot share.`,
                  'Run one replica, or use a database service.',
                )
              : consequence(
                  'warn',
                  `${app} stores data in ${data.because} but has no volume.`,
                  'The data is lost whenever a task is replaced. Add a volume for the data folder.',
                ),
          ]),
      ...joining(app, around.networks?.wanted.filter(({ id }) => !existing?.networks.includes(id)) ?? []),
      ...(pinnedTo === '' ? [] : [staysThere(app, pinnedTo)]),
      domains.length > 0
        ? consequence(
            'ok',
            `Traefik routes ${listed(domains)} to it.`,
            around.proxy?.certificates ? 'It gets a certificate once the domain points to this swarm.' : '',
          )
        : consequence(
            'idle',
            isThere && !hasAddress
              ? 'Its address does not change.'
              : `The app is reachable on every node at ${action.publishedPort === undefined ? 'a published port' : `port ${action.publishedPort}`}.`,
          ),
      ...(isThere
        ? autoDeployWaits(
            action.autoDeploy ?? record?.autoDeploy ?? false,
            newestBeside(tools, app, action.commit),
          )
        : []),
      ...(!isThere && action.autoDeploy === true
        ? [
            consequence(
              'ok',
              `New commits${action.source.ref === '' ? '' : ` on ${action.source.ref}`} are deployed automatically.`,
              'Swarmdeck checks every minute. The old version keeps running until the new one has started.',
            ),
          ]
        : []),
    ],
    confirm: isThere ? `Deploy ${app}` : `Create ${app}`,
    destructive: false,
    typedName: null,
    ...(isThere ? {} : { commands: commandsFor(plan) }),
    note: isThere ? 'Can be undone by switching back.' : 'Can be undone with Remove.',
  }
}

/** Variables are passed by name and read from the shell, which keeps their values off the command line. */
function commandsFor({ action, image, registry, around, target, buildArgs }: DeployPlan): string[] {
  const { app, source, replicas = 1, memoryLimit = 0, env = {}, secrets = [], volumes = [], port } = action
  const published = action.publishedPort === undefined ? '' : `${action.publishedPort}:`
  const networks = [around.proxy?.network ?? '', ...(around.networks?.wanted ?? []).map(({ name }) => name)]
  const { domains = [] } = action.address ?? {}
  const address = { ...noAddress, ...action.address, domains }
  const labels = around.proxy === null ? {} : routeLabels(app, { address, login: '', port }, around.proxy)
  const each = (option: string, values: readonly string[]): string[] =>
    values.flatMap((value) => [option, value])
  return [
    shellLine(['git', 'clone', ...(source.ref === '' ? [] : ['--branch', source.ref]), source.url, app]),
    shellLine([
      'docker',
      'build',
      '-t',
      image,
      ...(target === '' ? [] : ['--target', target]),
      ...each('--build-arg', Object.keys(buildArgs)),
      source.path === '' ? app : `${app}/${source.path}`,
    ]),
    ...(registry === '' ? [] : [shellLine(['docker', 'push', image])]),
    shellLine([
      'docker',
      'service',
      'create',
      '--name',
      app,
      '--replicas',
      String(replicas),
      ...(around.proxy === null || published !== '' ? ['--publish', `${published}${port}`] : []),
      ...each(
        '--network',
        [...new Set(networks)].filter((name) => name !== ''),
      ),
      ...(memoryLimit === 0 ? [] : ['--limit-memory', String(memoryLimit)]),
      ...each('--env', [`PORT=${port}`, ...Object.keys(env)]),
      ...each('--secret', secrets),
      ...each(
        '--mount',
        volumes.map(({ name, path }) => `type=volume,source=${name},target=${path}`),
      ),
      ...each(
        '--label',
        Object.entries(labels).map((label) => label.join('=')),
      ),
      image,
    ]),
  ]
}
