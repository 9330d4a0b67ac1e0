// Computes the settings that a preview environment inherits from its parent app, and the resources that it
// shares with that app.
import { z } from 'zod'
import { basicAuthKey, getProxyNetwork, routerLabelPrefix } from '#shared/apps/appAddress.ts'
import {
  dataVariables,
  toPreviewMarkLabel,
  sharedVariables,
  type PreviewNames,
} from '#shared/apps/appPreviews.ts'
import { readAppRecord } from '#shared/apps/appStateLabels.ts'
import type { PreviewMark, PreviewSettings, PreviewShares } from '#shared/model/apps/appPreview.ts'
import type { Consequence } from '#shared/state/operation.ts'
import { volumesFor } from '#shared/apps/newAppDefaults.ts'
import { consequence, formatList } from '#core/actions/previewText.ts'
import type { ClusterState } from '#core/state/clusterState.ts'
import type { RawSpec } from '#core/state/read/rawService.ts'
import { labelsOf, variablesOf } from '../appSpec.ts'
import { readProxyVariables } from '../proxyVariables.ts'
import { withoutRoute } from '#core/proxy/traefikLabels.ts'

/** The runtime settings of an app. Except for `data`, the fields are named as in the `app.deploy` action. */
export interface Environment {
  readonly env: Record<string, string>
  /** Names of the variables that point to a database. */
  readonly data: readonly string[]
  readonly secrets: string[]
  readonly networks: string[]
  readonly volumes: Array<{ readonly name: string; readonly path: string }>
  readonly memoryLimit: number
  readonly before: string
}

const list = <Item extends z.ZodType>(item: Item) => z.array(item).catch([])
const taskTemplateSchema = z.object({
  ContainerSpec: z.object({
    Secrets: list(z.object({ SecretName: z.string() })),
    Mounts: list(
      z.object({ Type: z.string().catch('volume'), Source: z.string().catch(''), Target: z.string() }),
    ),
  }),
  Networks: list(z.object({ Target: z.string() })),
  Resources: z
    .object({ Limits: z.object({ MemoryBytes: z.number() }) })
    .nullable()
    .catch(null),
})

export function environmentOf(
  spec: RawSpec,
  { networks, services }: Pick<ClusterState, 'networks' | 'services'>,
): Environment {
  const { ContainerSpec: container, Networks, Resources } = taskTemplateSchema.parse(spec.TaskTemplate)
  const labels = labelsOf(spec)
  const record = readAppRecord(labels)
  const names = new Map([...networks.values()].map(({ id, name }) => [id, name]))
  // Do not inherit the variables that Swarmdeck generated, because the preview gets its own.
  const isUserDefined = ([name, value]: [string, string]): boolean =>
    ![`PORT=${record?.port}`, ...readProxyVariables(spec)].includes(`${name}=${value}`)
  const env = Object.fromEntries(Object.entries(variablesOf(spec)).filter(isUserDefined))
  return {
    env,
    data: dataVariables(spec.Name, env, services.values()),
    secrets: container.Secrets.map(({ SecretName }) => SecretName),
    networks: Networks.map(({ Target }) => names.get(Target) ?? Target).filter(
      (name) => name !== getProxyNetwork(labels),
    ),
    volumes: container.Mounts.flatMap(({ Type, Source: name, Target: path }) =>
      Type === 'volume' && name !== '' ? [{ name, path }] : [],
    ),
    memoryLimit: Resources?.Limits.MemoryBytes ?? 0,
    before: record?.before ?? '',
  }
}

export function inheritEnvironment(
  app: Environment,
  settings: PreviewSettings,
  { name, domain, branch, isFork }: PreviewNames & Pick<PreviewMark, 'branch' | 'isFork'>,
): Environment {
  const shared = new Set(isFork ? [] : sharedVariables(settings))
  const placeholders: Readonly<Record<string, string>> = { name, domain, branch }
  const fillPlaceholders = (value: string): string =>
    value.replaceAll(/\{(name|domain|branch)\}/g, (_, word: string) => placeholders[word] ?? '')
  return {
    env: Object.fromEntries([
      ...Object.entries(app.env).filter(([variable]) => shared.has(variable)),
      ...Object.entries(settings.env).map(([variable, value]): [string, string] => [
        variable,
        fillPlaceholders(value),
      ]),
    ]),
    data: [],
    secrets: isFork ? [] : settings.secrets,
    networks: isFork ? [] : settings.networks,
    volumes: volumesFor(
      name,
      app.volumes.map(({ path }) => path),
    ),
    memoryLimit: app.memoryLimit,
    before: settings.before,
  }
}

/**
 * Returns the labels that mark a new service as a preview and give it the parent app's basic auth and custom
 * middlewares.
 * @param labels the parent app's labels
 */
export function inheritedLabels(
  name: string,
  mark: PreviewMark,
  labels: Readonly<Record<string, string>>,
): Record<string, string> {
  const basicAuth = labels[basicAuthKey(mark.of)]
  const { others } = withoutRoute(mark.of, labels)
  return {
    ...toPreviewMarkLabel(mark),
    ...(basicAuth === undefined ? {} : { [basicAuthKey(name)]: basicAuth }),
    ...(others.length === 0 ? {} : { [`${routerLabelPrefix(name)}.middlewares`]: others.join(',') }),
  }
}

/**
 * Compares a preview environment with its parent app. Lists the app's resources that the preview shares, and
 * those that it lacks.
 * @param buildSecrets names of the parent app's build secrets that the preview uses
 */
export function getSharedResources(
  app: Environment,
  preview: Environment,
  buildSecrets: string[],
): PreviewShares {
  const intersection = (ours: readonly string[], theirs: readonly string[]) =>
    ours.filter((each) => theirs.includes(each))
  const difference = (ours: readonly string[], theirs: readonly string[]) =>
    ours.filter((each) => !theirs.includes(each))
  const volumesOf = ({ volumes }: Environment): string[] => volumes.map(({ name }) => name)
  const names = Object.keys(preview.env)
  const variables = names.filter((name) => preview.env[name] === app.env[name])
  return {
    variables,
    dataVariables: intersection(variables, app.data),
    ownVariables: difference(names, variables),
    secrets: intersection(preview.secrets, app.secrets),
    buildSecrets,
    networks: intersection(preview.networks, app.networks),
    volumes: intersection(volumesOf(preview), volumesOf(app)),
    before: preview.before === app.before ? app.before : '',
    lacks: {
      variables: difference(Object.keys(app.env), names),
      secrets: difference(app.secrets, preview.secrets),
      networks: difference(app.networks, preview.networks),
      before: preview.before === app.before ? '' : app.before,
    },
  }
}

/**
 * Lists every resource that a preview environment shares with its parent app. The lists are never truncated.
 */
export function describeSharedResources(
  app: string,
  shares: PreviewShares,
  preview: Environment,
): Consequence[] {
  const listAll = (names: readonly string[]): string => formatList(names, Infinity)
  const describeNames = (kind: string, names: readonly string[]): string[] =>
    names.length === 0 ? [] : [`the ${kind}${names.length === 1 ? '' : 's'} ${listAll(names)}`]
  const toConsequences = (
    tone: Consequence['tone'],
    prefix: string,
    phrases: readonly string[],
    detail = '',
  ) =>
    phrases.length === 0 ? [] : [consequence(tone, `A preview will ${prefix} ${phrases.join('; ')}.`, detail)]
  const { lacks, dataVariables: data } = shares
  const otherVariables = shares.variables.filter((name) => !data.includes(name))
  const accessGrants = [
    ...describeNames('secret', shares.secrets),
    ...describeNames('network', shares.networks),
  ]
  const shared = [
    ...toConsequences(
      'warn',
      'share',
      describeNames('variable', data),
      `A preview can change ${app}’s data.`,
    ),
    ...toConsequences(
      'warn',
      'share',
      accessGrants,
      `With these secrets or networks, a preview has the same access as ${app}.`,
    ),
    ...toConsequences('ok', 'share', [
      ...describeNames('variable', otherVariables),
      ...describeNames('build secret', shares.buildSecrets),
    ]),
  ]
  return [
    ...(shared.length === 0
      ? [
          consequence(
            'ok',
            `A preview will not share any variables, secrets or networks with ${app}.`,
            'If the app and the preview both have a domain, they can still reach each other on Traefik’s network.',
          ),
        ]
      : shared),
    ...toConsequences(
      'ok',
      'have its own value for',
      shares.ownVariables.length === 0 ? [] : [listAll(shares.ownVariables)],
    ),
    ...toConsequences(
      'idle',
      'not inherit',
      [
        ...describeNames('variable', lacks.variables),
        ...describeNames('secret', lacks.secrets),
        ...describeNames('network', lacks.networks),
        ...describeNames('command', lacks.before === '' ? [] : [`“${lacks.before}”`]),
      ],
      'Previews inherit only the items that you select in the preview settings.',
    ),
    ...(preview.before === ''
      ? []
      : [
          consequence(
            data.length + accessGrants.length > 0 ? 'warn' : 'busy',
            `“${preview.before}” will run before each version is deployed.`,
            shares.before === ''
              ? ''
              : `The preview inherits this command from ${app} and will run it with the branch’s code.`,
          ),
        ]),
    ...toConsequences(
      'ok',
      'get its own empty volume at',
      preview.volumes.length === 0 ? [] : [listAll(preview.volumes.map(({ path }) => path))],
    ),
  ]
}
