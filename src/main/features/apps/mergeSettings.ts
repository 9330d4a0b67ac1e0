// Keeps the settings that someone else changed while a form was open.
import type { ActionOf } from '#shared/actions/index.ts'
import { getProxyNetwork, readAppAddress } from '#shared/apps/appAddress.ts'
import { readAppRecord } from '#shared/apps/appStateLabels.ts'
import { AppError } from '#shared/errors.ts'
import { findConflict, mergeFields, mergeLists } from '#shared/util/mergeEdits.ts'
import { mountsOf } from '#shared/services/dockerSpec.ts'
import type { ClusterState } from '#core/state/clusterState.ts'
import type { RawSpec } from '#core/state/read/rawService.ts'
import { attachmentsOf } from './appNetworks.ts'
import { labelsOf, secretsOf, variablesOf } from './appSpec.ts'

type ChangeApp = ActionOf<'app.settings'>

/** Returns the action with complete values: those of `spec`, with the differences between `from` and the action. */
export function mergeSettings(
  { from = {}, ...action }: ChangeApp,
  spec: RawSpec,
  state: ClusterState,
): ChangeApp {
  const { env, secrets, volumes, networks, buildSecrets, address } = action
  const labels = labelsOf(spec)
  const merged = { ...action }
  if (env && from.env) {
    const conflict = findConflict(variablesOf(spec), from.env, env)
    if (conflict !== undefined)
      throw new AppError(
        'engine.conflict',
        `The variable ${conflict} of ${action.app} changed in the meantime.`,
        {
          hint: 'Check its current value, and then make your change again.',
        },
      )
    merged.env = mergeFields(variablesOf(spec), from.env, env)
  }
  if (secrets && from.secrets)
    merged.secrets = mergeLists(
      secretsOf(spec).map(({ name }) => name),
      from.secrets,
      secrets,
    )
  if (volumes && from.volumes) {
    const mounted = mountsOf(spec).flatMap(({ Type, Source: name, Target: path }) =>
      Type === 'volume' && name && path ? { name, path } : [],
    )
    merged.volumes = mergeLists(mounted, from.volumes, volumes)
  }
  if (networks && from.networks) {
    const names = attachmentsOf(spec).map(({ Target: id }) => state.networks.get(id)?.name ?? id)
    merged.networks = mergeLists(
      names.filter((name) => name !== getProxyNetwork(labels)),
      from.networks,
      networks,
    )
  }
  if (buildSecrets && from.buildSecrets) {
    const saved = Object.fromEntries((readAppRecord(labels)?.buildSecrets ?? []).map((name) => [name, '']))
    merged.buildSecrets = mergeFields(saved, from.buildSecrets, buildSecrets)
  }
  const current = readAppAddress(action.app, labels)
  if (address && from.address && current)
    merged.address = {
      ...mergeFields({ ...address, ...current }, from.address, address),
      domains: mergeLists(current.domains, from.address.domains, address.domains),
      headers: mergeFields(current.headers, from.address.headers, address.headers),
    }
  return merged
}
