// Adds the user's own certificates to Swarmdeck's Traefik, and removes them. Each is two secrets and a config for
// Traefik's file provider, which one update mounts together.
import { posix } from 'node:path'
import { withoutSecrets, type ActionOf } from '#shared/actions/index.ts'
import { AppError } from '#shared/errors.ts'
import {
  CERTIFICATE_LABEL,
  listOwnCertificates,
  toCertificateLabel,
} from '#shared/network/ownCertificates.ts'
import { readProxySettings } from '#shared/network/proxyService.ts'
import { readSpecFiles } from '#shared/services/serviceSettings.ts'
import { shellLine, shlexJoin } from '#shared/text/shellQuote.ts'
import type { AcceptedAction } from '#core/actions/acceptedAction.ts'
import { defineAction, type ActionContext } from '#core/actions/defineAction.ts'
import { consequence, formatList } from '#core/actions/previewText.ts'
import { runSteps, watch, type Step } from '#core/actions/steps.ts'
import { watchServiceUpdate } from '#core/actions/watchServiceUpdate.ts'
import { parseCertificate, type Certificate } from '#core/certificates/parseCertificate.ts'
import { readService, type RawSpec } from '#core/state/read/rawService.ts'
import { listObjects } from '#core/state/read/secretsAndConfigs.ts'
import { updateServiceSpec } from '../../services/index.ts'
import { proxyFiles } from '../../stacks/index.ts'
import { describeServedCertificates } from './describeServedCertificates.ts'

const FOLDER = '/etc/own-certificates'
const FOLDER_ARG = `--providers.file.directory=${FOLDER}`
const RESTART = 'Traefik will restart, so domains will be unavailable for a few seconds.'

const toPaths = (id: string) =>
  [`/run/secrets/${id}.crt`, `/run/secrets/${id}.key`, `${FOLDER}/${id}.yml`] as const
const listPaths = ({ target }: { readonly target: string }) => toPaths(posix.basename(target, '.crt'))

async function readProxy({ engine, tools, signal }: ActionContext) {
  const { services } = await tools.clusterState(signal)
  const service = services.values().find(({ labels }) => readProxySettings(labels) !== null)
  if (service === undefined)
    throw new AppError('engine.notFound', 'This swarm has no Traefik that Swarmdeck set up.', {
      hint: 'Set up Traefik first. If you run your own, add certificates in its configuration.',
    })
  const [{ Spec: spec }, secrets] = await Promise.all([
    readService(engine, service.id, signal),
    listObjects(engine, 'secret', signal),
  ])
  return { service, spec, secrets, mounted: listOwnCertificates(secrets, service.id) }
}

type Plan = Awaited<ReturnType<typeof readProxy>> & { readonly files: proxyFiles.FileChange }

/** The option goes with the last certificate, because the folder then no longer exists. */
function toArgs(spec: RawSpec, { added, removed }: Plan['files']): string[] {
  const others = (spec.TaskTemplate.ContainerSpec?.Args ?? []).filter((arg) => arg !== FOLDER_ARG)
  const kept = readSpecFiles(spec, 'configs').filter(({ target }) => !removed.includes(target))
  return [...kept, ...added].some(({ target }) => target.startsWith(`${FOLDER}/`))
    ? [...others, FOLDER_ARG]
    : others
}

function toCommands({ spec, files }: Plan): string[] {
  const flags = [...proxyFiles.toFileFlags(spec, files), '--args', shlexJoin(toArgs(spec, files))]
  return [
    ...proxyFiles.toCreateCommands(files),
    shellLine(['docker', 'service', 'update', ...flags, spec.Name]),
  ]
}

async function planAdd(action: ActionOf<'app.addCertificate'>, context: ActionContext) {
  const pair = parseCertificate(action)
  const proxy = await readProxy(context)
  const args = proxy.spec.TaskTemplate.ContainerSpec?.Args ?? []
  if (args.some((arg) => arg !== FOLDER_ARG && /^--?providers\.file\.(?:directory|filename)/i.test(arg)))
    throw new AppError('engine.conflict', 'Traefik already has a file provider, and supports only one.', {
      hint: 'Add the certificate to that provider’s files, or remove its option.',
    })
  const id = `certificate_${pair.fingerprint.replaceAll(':', '').slice(0, 12).toLowerCase()}`
  const [certFile, keyFile, configFile] = toPaths(id)
  // Traefik would ignore one of two certificates for the same names.
  const replaced = proxy.mounted.filter(
    ({ target, details }) =>
      target === certFile || String(details?.names.toSorted()) === String(pair.names.toSorted()),
  )
  const name = `traefik_${(pair.names[0] ?? id)
    .replace('*', 'wildcard')
    .replaceAll(/[^\w.-]/g, '-')
    .slice(0, 40)}`
  const labels = { [CERTIFICATE_LABEL]: toCertificateLabel(pair) }
  const config = JSON.stringify({ tls: { certificates: [{ certFile, keyFile }] } }, null, 2)
  const wanted = [
    { kind: 'secret', name: `${name}.crt`, target: certFile, text: pair.chain, labels },
    { kind: 'secret', name: `${name}.key`, target: keyFile, text: pair.key },
    { kind: 'config', name: `${name}.yml`, target: configFile, text: config },
  ] as const
  const added = await proxyFiles.withFreeNames(context.engine, wanted, context.signal)
  const files = { purpose: 'certificate', added, removed: replaced.flatMap(listPaths) } as const
  return { ...proxy, files, pair, replaced }
}

/** Accepts any version of the secret, and also one that an interrupted removal left behind. */
async function planRemove({ secret }: ActionOf<'app.removeCertificate'>, context: ActionContext) {
  const proxy = await readProxy(context)
  const { originOf } = proxyFiles
  const named = proxy.secrets.find(
    (each) => CERTIFICATE_LABEL in each.labels && [each.name, originOf(each)].includes(secret),
  )
  if (named === undefined)
    throw new AppError('engine.notFound', `Traefik has no certificate in a secret named ${secret}.`)
  const found = proxy.mounted.filter((each) => originOf(each.secret) === originOf(named))
  const files = { purpose: 'certificate', added: [], removed: found.flatMap(listPaths) } as const
  return { ...proxy, files, names: formatList(found[0]?.details?.names ?? [secret]) }
}

/** @param added the certificate that the sites must serve afterward */
async function applyPlan(
  plan: Plan,
  added: Certificate | null,
  context: ActionContext,
): Promise<Omit<AcceptedAction, 'action' | 'undo'>> {
  const { service, files } = plan
  const { id, name } = service
  const edit = (spec: RawSpec) => [{ field: 'args' as const, to: toArgs(spec, files) }]
  const { before, warnings } = await proxyFiles.updateProxy(context.engine, id, files, edit, context.signal)
  let state = 'Docker has accepted the update, but the result was not verified'
  let result = 'Removed. Traefik will request certificates from Let’s Encrypt'
  const restart: Step = {
    title: `Restart ${name}`,
    async *run(tools, signal) {
      const outcome = yield* watch(tools, signal, watchServiceUpdate(id, false))
      if (outcome === null) return { state: 'stopped' }
      if (outcome.state === 'superseded') return { state: 'superseded', detail: outcome.detail }
      try {
        if (outcome.state !== 'converged') throw new AppError('engine.failed', `Traefik: ${outcome.detail}.`)
        if (added !== null) result = await describeServedCertificates(added, id, { ...context, signal })
        return { state: 'done', detail: outcome.detail }
      } catch (error) {
        signal.throwIfAborted()
        const apply = ({ Spec }: typeof before) => ({ ...Spec, TaskTemplate: before.Spec.TaskTemplate })
        await updateServiceSpec(await tools.engine(signal), id, { apply }, signal)
        state = 'The change was reverted'
        yield* watch(tools, signal, watchServiceUpdate(id, false))
        throw error
      }
    },
  }
  const cleanUp: Step = {
    title: 'Remove unused certificates and keys',
    always: true,
    async *run(tools, signal) {
      yield { detail: '' }
      await proxyFiles.removeUnusedFiles(await tools.engine(signal), files.purpose, signal)
      return { state: 'done', detail: 'None are left' }
    },
  }
  const summary = { done: () => result, describeState: () => state }
  return {
    target: { kind: 'service', id, name },
    follow: { kind: 'steps', run: (tools, signal) => runSteps([restart, cleanUp], summary, tools, signal) },
    warnings,
    commands: toCommands(plan),
  }
}

export const addCertificate = defineAction<'app.addCertificate'>({
  preview: async (action, context) => {
    const plan = await planAdd(action, context)
    const { names, validTo, leaf, chain } = plan.pair
    const lacksChain = chain === leaf.toString() && leaf.issuer !== leaf.subject
    return {
      title: 'Add a certificate?',
      intro: `It covers ${formatList(names, 8)} until ${validTo.toISOString().slice(0, 10)}, and is not renewed automatically. ${RESTART}`,
      consequences: [
        ...plan.replaced.map(({ secret }) =>
          consequence('warn', `It replaces ${secret.name}, which will be deleted.`),
        ),
        ...(lacksChain
          ? [consequence('warn', 'It has no intermediate certificate, so clients may reject it.')]
          : []),
      ],
      confirm: 'Add certificate',
      note: 'A site that already has a certificate from Let’s Encrypt may keep it.',
      commands: toCommands(plan),
    }
  },
  run: async (action, context) => {
    const plan = await planAdd(action, context)
    const secret = plan.files.added[0]?.name ?? ''
    return {
      ...(await applyPlan(plan, plan.pair, context)),
      undo: plan.replaced.length > 0 ? null : { kind: 'app.removeCertificate', secret },
      action: withoutSecrets(action),
    }
  },
})

export const removeCertificate = defineAction<'app.removeCertificate'>({
  preview: async (action, context) => {
    const plan = await planRemove(action, context)
    return {
      title: `Remove the certificate for ${plan.names}?`,
      intro: RESTART,
      consequences: [
        consequence(
          'warn',
          'Its domains will return to Let’s Encrypt.',
          'Browsers will show a warning until Traefik has a new certificate for each.',
        ),
      ],
      confirm: 'Remove certificate',
      destructive: true,
      note: 'The certificate and its key will be deleted.',
      commands: toCommands(plan),
    }
  },
  run: async (action, context) => ({
    ...(await applyPlan(await planRemove(action, context), null, context)),
    undo: null,
    action,
  }),
})
