// Named volumes: each node has its own, unless they lie on a share.
import { pathOnNodes } from '../names.ts'
import { filledIn, filledPath, type Scene } from '../scene.ts'
import { passwordHint, savedShare, shareVolume, shareWays } from '../shares.ts'
import { dropKey, hasKey, mapIn, setKey, textIn, within, word } from '../yamlNodes.ts'

/** One that says its driver, or is external, was decided already, unless it stands for a folder beside the Compose file. */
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
      if (saved !== null) return `The volume ${name} lies on the share ${saved.name}`
      if (choice.way === 'bind') return `The volume ${name} is the folder ${there(choice.text)} of its node`
      return choice.way === 'nfs' || choice.way === 'cifs'
        ? `The volume ${name} lies on ${choice.text || (choice.way === 'nfs' ? 'an NFS share' : 'a CIFS share')}`
        : `The volume ${name} is local to each node${folder === null ? '' : `, and no longer ${folder}`}`
    },
    reason:
      folder === null
        ? 'On one machine there was one volume. In a swarm each node makes its own, empty at first, unless it lies on a share.'
        : `${folder} lies beside the Compose file on one machine; tasks may run on any node.`,
    hint: (choice) => {
      const saved = savedShare(scene, choice.way)
      if (saved !== null) return passwordHint(saved)
      if (choice.way === 'bind')
        return 'Enter its whole path, and make it on every node that may run a service with it.'
      return choice.way === 'nfs'
        ? 'Enter the server and the path, as in nas.example.com:/export/data.'
        : choice.way === 'cifs'
          ? 'Enter the share, as in //nas.example.com/data for guests, or //user@nas.example.com/data with the password in the variable SHARE_PASSWORD.'
          : 'Place the services that use it on one node (deploy.placement.constraints), or their data seems to be gone when they move.'
    },
    ways: [
      { id: 'local', label: 'A volume on each node' },
      ...shareWays(scene),
      ...(folder === null ? [] : [{ id: 'bind', label: 'A folder that you put on the nodes' }]),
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

/** The folder that a volume binds by its driver options, where its path begins at the Compose file; else null. */
function boundFolder(scene: Scene): string | null {
  const options = mapIn(scene.node, 'driver_opts')
  const isBind = /(^|,)r?bind(,|$)/.test(filledIn(scene, textIn(options, 'o') ?? ''))
  const device = filledPath(scene, textIn(options, 'device') ?? '')
  return isBind && device !== '' && !device.startsWith('/') ? device : null
}
