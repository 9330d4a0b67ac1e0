// A mounted folder's volume is named after the folder. If the project later declares a volume with that name, the new
// volume gets another key, because the folder's volume already has data.
import { isMap, isScalar } from 'yaml'
import { ensureMap, hasKey, keyOf, mapIn, plainScalar, seqIn, setKey } from '#shared/yaml/yamlNodes.ts'
import { uniqueName } from '../generatedNames.ts'
import { expandVariables, type AdaptContext } from '../ruleContext.ts'
import { splitVolumeEntry } from '../service/parseMount.ts'

export function separateNamedVolumes(stack: AdaptContext): void {
  const { root, deployed, binds, choices, services } = stack
  for (const pair of mapIn(root, 'volumes')?.items ?? []) {
    const key = keyOf(pair.key)
    const id = `volumes.${key}.key`
    const users = deployed?.mounts.filter(({ source }) => source === key) ?? []
    // If an earlier version has already merged the two, both need the data.
    const isTaken = users.length > 0 && users.every(({ folder }) => binds.has(folder ?? ''))
    if (!isTaken && !choices[id]?.text) continue
    // The stored key still applies after the folder's mount is removed.
    const next = uniqueName(root, 'volumes', choices[id]?.text || `${key}_volume`)
    choices[id] = { text: next }
    const volume = ensureMap(root, 'volumes', key)
    if (hasKey(volume, 'external') && !hasKey(volume, 'name')) setKey(volume, 'name', plainScalar(key))
    pair.key = plainScalar(next)
    const items = [...services.values()].flatMap(({ node }) => seqIn(node, 'volumes')?.items ?? [])
    for (const { item, source } of items.map(splitVolumeEntry)) {
      if (expandVariables({ stack }, source) !== key) continue
      if (isMap(item)) setKey(item, 'source', plainScalar(next))
      else if (isScalar(item)) item.value = `${next}${String(item.value).slice(source.length)}`
    }
  }
}
