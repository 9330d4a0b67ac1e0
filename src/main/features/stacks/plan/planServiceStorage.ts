// Chooses the storage node for a single service.
import type { ServiceStorage, ServiceStorageInput } from '#shared/contract/stacks.ts'
import type { ServiceChange } from '#shared/services/serviceChange.ts'
import { withSetting } from '#shared/services/serviceSettings.ts'
import { isPinned } from '#shared/swarm/dataPin.ts'
import { textOf, type Json } from '#shared/util/json.ts'
import { readService } from '#core/state/read/rawService.ts'
import { draftToSpec, loadSpecNames } from '../../services/index.ts'
import { lookUpImages } from '../model/lookUpImages.ts'
import { chooseStorageNodes, type StorageDeps } from '../storageNode/chooseStorageNodes.ts'
import { listStorageConstraints } from '../model/storageGroups.ts'
import type { PlanContext } from './planningPhases.ts'

export async function planServiceStorage(
  { engine, state, logins, stacks }: PlanContext,
  { connectionId, form, node, isScript }: ServiceStorageInput & Pick<StorageDeps, 'isScript'>,
  signal: AbortSignal,
): Promise<ServiceStorage> {
  const base =
    'draft' in form
      ? draftToSpec(form.draft, { image: form.draft.image, platforms: null }, [])
      : (await readService(engine, form.service, signal)).Spec
  const before = 'draft' in form ? undefined : base
  // Unlike a pasted file, the form loses a pin only if the user removes it.
  if (isPinned(listStorageConstraints(before), state.nodes)) return null
  const changes: readonly ServiceChange[] = 'draft' in form ? (form.draft.settings ?? []) : form.changes
  const names = await loadSpecNames(engine, changes, signal)
  const spec = changes.reduce((each: Json, change) => withSetting(each, change, names), base)
  const name = textOf(base['Name'])
  const { storage, pins, findings } = await chooseStorageNodes(
    [{ name, spec, before }],
    node === undefined ? {} : { [name]: node },
    {
      state,
      isScript,
      readFreeDisk: () => stacks.freeDisk(connectionId, signal),
      inspect: (query) => stacks.nodes(connectionId, '', query, signal),
      lookUpImages: (images) => lookUpImages(engine, images, logins, signal),
    },
  )
  return storage[0] === undefined ? null : { ...storage[0], constraint: pins.get(name) ?? null, findings }
}
