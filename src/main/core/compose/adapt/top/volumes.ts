// Adapts named volumes, which are separate on each node unless they are on a network share.
import { pathOnNodes } from '../names.ts'
import { filledIn, filledPath, type Scene } from '../scene.ts'
import { passwordHint, savedShare, shareVolume, shareWays } from '../shares.ts'
import { dropKey, hasKey, mapIn, setKey, textIn, within, word } from '../yamlNodes.ts'

/** Skips volumes that are external or have a driver, unless they bind a relative folder. */
export function adaptVolume(scene: Scene, name: string): void {
  const { node, stack } = scene
  const folder = boundFolder(scene)
  if (folder === null && ['driver', 'driver_opts', 'external'].some((key) => hasKey(node, key))) {
    const isLocal =
      textIn(node, 'driver') === 'local' && !hasKey(node, 'driver_opts') && !hasKey(node, 'external')
    if (isLocal) stack.localVolumes.add(name)
    return
  }
  const there = (text: string | null): string => pathOnNodes(stack.stack, folder ?? '', (text ?? '').trim())
  const { on, way, text } = scene.tell({
    key: folder === null ? 'volumes' : 'driver_opts',
    as: 'driver',
    effect: 'asked',
    title: (choice) => {
      const saved = savedShare(scene, choice.way)
      if (saved !== null) return `The volume ${name} is stored on the share ${saved.name}`
      if (choice.way === 'bind') return `The volume ${name} uses the folder ${there(choice.text)} on the node`
      return choice.way === 'nfs' || choice.way === 'cifs'
        ? `The volume ${name} is stored on ${choice.text || (choice.way === 'nfs' ? 'an NFS share' : 'a CIFS share')}`
        : `The volume ${name} is local to each node${folder === null ? '' : ` and no longer uses ${folder}`}`
    },
    reason:
      folder === null
        ? 'In a swarm, each node creates its own empty volume, unless the volume is on a network share.'
        : `${folder} is relative to the Compose file and exists on only one host, but tasks can run on any node.`,
    hint: (choice) => {
      const saved = savedShare(scene, choice.way)
      if (saved !== null) return passwordHint(saved)
      if (choice.way === 'bind')
        return 'Enter an absolute path, and create it on every node that can run a service with this volume.'
      return choice.way === 'nfs'
        ? 'Enter the server and path, such as nas.example.com:/export/data.'
        : choice.way === 'cifs'
          ? 'Enter the share, such as //nas.example.com/data for guest access, or //user@nas.example.com/data with the password in the variable SHARE_PASSWORD.'
          : 'Pin the services that use it to one node (deploy.placement.constraints). Otherwise, they lose access to their data when they move.'
    },
    ways: [
      { id: 'local', label: 'A volume on each node' },
      ...shareWays(scene),
      ...(folder === null ? [] : [{ id: 'bind', label: 'A folder that you create on the nodes' }]),
    ],
    way: 'local',
    text: '',
    textFor: ['nfs', 'cifs', 'bind'],
    at: node.range === undefined || node.range === null ? undefined : node,
  })
  if (!on) return
  if (way === 'bind') {
    setKey(within(node, 'driver_opts'), 'device', word(there(text)))
    return
  }
  for (const key of ['driver', 'driver_opts']) dropKey(node, key)
  if (way === 'local') {
    setKey(node, 'driver', word('local'))
    stack.localVolumes.add(name)
  } else for (const pair of shareVolume(scene, way, text ?? '').items) node.items.push(pair)
}

/** Returns the relative folder that the volume binds through driver_opts, or null. */
function boundFolder(scene: Scene): string | null {
  const options = mapIn(scene.node, 'driver_opts')
  const isBind = /(^|,)r?bind(,|$)/.test(filledIn(scene, textIn(options, 'o') ?? ''))
  const device = filledPath(scene, textIn(options, 'device') ?? '')
  return isBind && device !== '' && !device.startsWith('/') ? device : null
}
