// What a deploy of an app would do.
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

/** Errors: as `deployApp`, as far as they can be told before. */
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
              `The Dockerfile is committed on ${action.source.ref || 'the default branch'}.`,
              'That commit is built. It stays in the repository when the app is removed.',
            ),
          ]
        : []),
      ...(around.isProxyComing === true && action.proxy !== undefined
        ? [
            consequence(
              'busy',
              `Traefik starts on ${action.proxy.node} and takes ports 80 and 443.`,
              'It gets the Docker socket: whoever takes over Traefik controls the swarm.',
            ),
          ]
        : []),
      consequence(
        'busy',
        `${builder.node.hostname} builds the image from ${counted(files, 'file')} (${preciseBytes(bytes)}).`,
        [builder.because, target === '' ? '' : `The stage ${target} of the Dockerfile becomes the image.`]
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
              `The Dockerfile reads ${counted(missing.length, 'secret')} that ${missing.length === 1 ? 'is' : 'are'} not given: ${listed(missing)}.`,
              'Enter them as build secrets, or those files are empty.',
            ),
          ]),
      registry === ''
        ? consequence(
            'ok',
            `${counted(having, 'node')} ${having === 1 ? 'has' : 'get'} the image${having === 1 ? '' : ' through SSH'}.`,
            'Only missing layers travel. Nodes that join later get it within minutes while Swarmdeck runs.',
          )
        : registry === swarmRegistry
          ? consequence(
              'ok',
              'It is pushed to the swarm’s registry.',
              'Nodes that join later pull it from there.',
            )
          : consequence(
              'ok',
              `It is pushed to ${registry}.`,
              (await tools.logins(plan.image)) === null
                ? 'Without a login: none for it is known here.'
                : 'With the login that is known here. Nodes that join later can pull it, too.',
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
        : [consequence('busy', `“${command}” runs once before.`, 'If it fails, the earlier version stays.')]),
      existing !== undefined
        ? consequence(
            'busy',
            replacing((await readService(engine, existing.id, signal)).Spec),
            'If they fail, the engine rolls back.',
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
                  `${app} keeps data in ${data.because}, which several tasks cannot share.`,
                  'Run one replica, or use a database service.',
                )
              : consequence(
                  'warn',
                  `${app} keeps data in ${data.because}, and has no volume.`,
                  'Each task and each new version starts without it: add a volume for its folder.',
                ),
          ]),
      ...joining(app, around.networks?.wanted.filter(({ id }) => !existing?.networks.includes(id)) ?? []),
      ...(pinnedTo === '' ? [] : [staysThere(app, pinnedTo)]),
      domains.length > 0
        ? consequence(
            'ok',
            `Traefik routes ${listed(domains)} to it.`,
            around.proxy?.certificates ? 'It gets a certificate once the domain leads here.' : '',
          )
        : consequence(
            'idle',
            isThere && !hasAddress
              ? 'Its address stays.'
              : `Every node answers for it on ${action.publishedPort === undefined ? 'a published port' : `port ${action.publishedPort}`}.`,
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
              `New commits${action.source.ref === '' ? '' : ` on ${action.source.ref}`} follow.`,
              'They are looked up each minute. The old version runs until the new one does.',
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

/** What makes a new app by hand. Variables are taken from the shell, which keeps their values off the command line. */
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
