// Implements the `cluster.rebuild` action, which restores a cluster, a stack or a lost node's services from
// backups.
import { rebuildCluster, type RebuildScope } from '#shared/actions/clusterRebuild.ts'
import type { RebuildProposal } from '#shared/contract/rebuild.ts'
import { AppError } from '#shared/errors.ts'
import { consequence, formatList } from '#core/actions/previewText.ts'
import { defineAction } from '#core/actions/defineAction.ts'
import { runSteps } from '#core/actions/steps.ts'
import { stoppable } from '../apps/index.ts'
import { assertAccepted, dataAtRiskError, listRisks } from '../preflight/index.ts'
import { fillCopy } from './fillCopy.ts'
import { readDefinitionSource } from './planClusterRestore.ts'
import { readLostNodeSource } from './planLostNodeRestore.ts'
import { applyChoices, proposeMapping } from './nodeMapping.ts'
import { describeIncomplete } from './rebuildPlan.ts'
import type { RebuildAction, RebuildContext, RebuildTools } from './rebuildTools.ts'

/**
 * The IDs of the connections on which a restore is running. Each connection has a single progress journal,
 * so it can run only one restore at a time.
 */
const running = new Set<string>()

async function readSource(
  { scope, secrets, backups }: Pick<RebuildAction, 'scope' | 'secrets' | 'backups'>,
  context: RebuildContext,
) {
  const { tools, signal } = context
  const source = await (scope.kind === 'node'
    ? readLostNodeSource(scope.node, backups, context)
    : readDefinitionSource(scope, { secrets, backups }, context))
  const unknown = Object.keys(backups ?? {}).find((id) => !source.choices?.some(({ key }) => key === id))
  if (unknown !== undefined)
    throw new AppError('input.invalid', `This restore has no choice of backups for ${unknown}.`, {
      field: 'backups',
      hint: 'Use a key from the proposal’s “backups”.',
    })
  const nodes = [...(await tools.clusterState(signal)).nodes.values()]
  return { source, nodes, proposed: proposeMapping(source.nodes, nodes, tools.rebuildJournal().read().nodes) }
}

export async function proposeRebuild(scope: RebuildScope, context: RebuildContext): Promise<RebuildProposal> {
  const { source, proposed } = await readSource({ scope, secrets: {} }, context)
  return {
    nodes: source.nodes.map(({ id, hostname, role, data }, index) => ({
      key: id,
      hostname,
      role,
      data,
      proposed: proposed[index]?.to.id ?? null,
    })),
    secrets: source.missingSecrets,
    backups: (source.choices ?? [])
      .filter(({ risk }) => risk !== null)
      .map(({ key, backup, options }) => ({
        key,
        name: options[0]?.name ?? backup.name,
        options: options.map(({ path, node, createdAt, bytes, empty = false }) => ({
          path,
          node,
          createdAt,
          bytes,
          empty,
        })),
        proposed: backup.path,
      })),
  }
}

async function planRebuild(action: RebuildAction, context: RebuildContext) {
  const { source, nodes, proposed } = await readSource(action, context)
  const mapping = applyChoices(proposed, action.nodes, nodes)
  return { ...(await source.plan(mapping, action)), mapping, missingSecrets: source.missingSecrets }
}

const rebuild = defineAction<'cluster.rebuild', RebuildTools>({
  preview: async (action, context) => {
    const {
      title,
      intro,
      consequences,
      risks,
      offers,
      sshProblems = [],
    } = await planRebuild(action, {
      ...context,
      isPreview: true,
    })
    return {
      title,
      intro,
      consequences: [
        ...sshProblems.flatMap(({ harm, message, hint }) => (harm ? [] : consequence('warn', message, hint))),
        ...consequences,
      ],
      ...listRisks(sshProblems),
      ...(risks.length > 0 && { dataRisks: risks }),
      rebuildOffers: offers,
      confirm: 'Restore',
      note: 'No existing data will be deleted.',
    }
  },
  propose: async () => ({ managesData: true }),
  run: async (request, context) => {
    const { connection } = context.tools
    const {
      steps,
      result,
      outcomes = [],
      risks,
      sshProblems = [],
      mapping,
      missingSecrets,
      hasNoEffect,
      failed,
    } = await planRebuild(request, context)
    if (hasNoEffect === true)
      throw new AppError(
        'engine.conflict',
        'Nothing was restored, because everything in this backup still exists.',
        { hint: 'To overwrite a service’s data with a backup, use the Backups page.' },
      )
    // A request that was copied from an earlier operation contains masked secret values. Treat them as
    // missing, so that the mask is never stored as a secret.
    const masked = rebuildCluster.withoutSecrets(request).secrets
    const missing = missingSecrets
      .map(({ name }) => name)
      .filter((name) => request.secrets[name] === masked[name] || request.secrets[name]?.trim() === '')
    if (missing.length > 0)
      throw new AppError('input.invalid', `The restore needs a value for ${formatList(missing)}.`, {
        field: `secrets.${missing[0]}`,
        hint: 'Enter a value for each secret that the backup does not provide.',
      })
    if (risks.length > 0 && request.acceptDataLoss !== true) throw dataAtRiskError(risks, false)
    assertAccepted(sshProblems, { isRule: false, acceptOutage: request.acceptOutage === true })
    if (running.has(connection.id))
      throw new AppError('engine.conflict', `Another restore is running on ${connection.name}.`, {
        hint: 'Wait for that restore to finish, or stop it.',
      })
    const journal = context.tools.rebuildJournal()
    const scopeKey =
      request.scope.kind === 'node'
        ? (mapping[0]?.from.id ?? '')
        : request.scope.kind === 'stack'
          ? `stack ${request.scope.stack}`
          : 'cluster'
    journal.record({
      scopes: [scopeKey],
      nodes: Object.fromEntries(mapping.map(({ from, to }) => [from.id, to.id])),
    })
    const lost = request.scope.kind === 'node' ? mapping[0]?.from : undefined
    const scope: RebuildScope = lost === undefined ? request.scope : { kind: 'node', node: lost.hostname }
    const action = { ...request, scope, secrets: {} }
    const summary = {
      done: () => [result, ...outcomes].join('; '),
      describeState: () => describeIncomplete(failed),
    }
    return {
      target: {
        ...rebuildCluster.labels(action).target,
        id: scope.kind === 'stack' ? scope.stack : (lost?.id ?? null),
      },
      follow: {
        kind: 'steps',
        run: (tools, signal) => runSteps(steps.map(stoppable), summary, tools, signal),
      },
      warnings: risks.map(({ text }) => `Data loss was accepted: ${text}`),
      undo: null,
      action,
      onStart: () => void running.add(connection.id),
      onEnd: (state) => {
        running.delete(connection.id)
        if (state === 'converged') journal.finish(scopeKey)
      },
    }
  },
})

export const rebuildActions = { 'stack.duplicate': fillCopy, 'cluster.rebuild': rebuild }
