// Adapts named volumes. In a swarm, each node has its own copy of a local volume.
import { pathOnNodes } from '../generatedNames.ts'
import { expandVariables, expandPath, type RuleContext } from '../ruleContext.ts'
import { quoteBooleans } from '../service/values.ts'
import { passwordHint, findSavedShare, shareVolume, shareChoices } from '../shares.ts'
import { dropKey, hasKey, mapIn, setKey, textIn, ensureMap, plainScalar } from '#shared/yaml/yamlNodes.ts'
import { resolveInFolder } from '../../load/paths.ts'

/**
 * Asks the user where to store the volume. This applies to plain local volumes and to volumes whose
 * `driver_opts` bind a relative folder. Other volumes are left unchanged.
 */
export function adaptVolume(context: RuleContext, name: string): void {
  const { node, stack } = context
  quoteBooleans(context, 'labels')
  const folder = boundFolder(context)
  const { conversion } = stack
  if (folder === null && conversion !== undefined) return
  if (folder === null && ['driver', 'driver_opts', 'external'].some((key) => hasKey(node, key))) return
  const toNodePath = (text: string | null): string =>
    pathOnNodes(stack.name, folder ?? '', (text ?? '').trim())
  const { on, way, text } = context.propose({
    key: folder === null ? 'volumes' : 'driver_opts',
    idSuffix: 'driver',
    effect: folder === null ? 'changed' : 'asked',
    title: (choice) => {
      const saved = findSavedShare(context, choice.way)
      if (saved !== null) return `The volume ${name} is stored on the share ${saved.name}`
      if (choice.way === 'bind')
        return `The volume ${name} uses the folder ${toNodePath(choice.text)} on the node`
      return choice.way === 'nfs' || choice.way === 'cifs'
        ? `The volume ${name} is stored on ${choice.text || (choice.way === 'nfs' ? 'an NFS share' : 'a CIFS share')}`
        : `The volume ${name} is local to each node${folder === null ? '' : ` and no longer uses ${folder}`}`
    },
    reason:
      folder === null
        ? 'A node uses its existing volume with the stack’s prefix, or else creates an empty one. To use the same data on all nodes, choose a network share.'
        : `${folder} is relative to the Compose file and exists on only one host, but tasks can run on any node.`,
    hint: (choice) => {
      const saved = findSavedShare(context, choice.way)
      if (saved !== null) return passwordHint(saved)
      if (choice.way === 'bind') return 'Enter an absolute path. The plan checks whether the folder exists.'
      return choice.way === 'nfs'
        ? 'Enter the server and path, such as nas.example.com:/export/data.'
        : choice.way === 'cifs'
          ? 'Enter the share, such as //nas.example.com/data for guest access. To log in, use //user@nas.example.com/data and set the variable SHARE_PASSWORD.'
          : 'The plan chooses a storage node for each new service with one replica.'
    },
    ways: [
      { id: 'local', label: 'A volume on each node' },
      ...shareChoices(context),
      ...(folder === null ? [] : [{ id: 'bind', label: 'A folder on the node' }]),
    ],
    way: conversion ? 'bind' : 'local',
    text: conversion ? resolveInFolder(conversion.folder, folder ?? '') : '',
    textFor: ['nfs', 'cifs', 'bind'],
    at: node.range === undefined || node.range === null ? undefined : node,
  })
  if (!on) return
  if (way === 'bind') {
    setKey(ensureMap(node, 'driver_opts'), 'device', plainScalar(toNodePath(text)))
    return
  }
  for (const key of ['driver', 'driver_opts']) dropKey(node, key)
  if (way === 'local') setKey(node, 'driver', plainScalar('local'))
  else for (const pair of shareVolume(context, way, text ?? '').items) node.items.push(pair)
}

/** Returns the relative folder that the volume binds through driver_opts, or null. */
function boundFolder(context: RuleContext): string | null {
  const options = mapIn(context.node, 'driver_opts')
  const isBind = /(^|,)r?bind(,|$)/.test(expandVariables(context, textIn(options, 'o') ?? ''))
  const device = expandPath(context, textIn(options, 'device') ?? '')
  return isBind && device !== '' && !device.startsWith('/') ? device : null
}
