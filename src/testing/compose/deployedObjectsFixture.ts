// Converts recorded create requests to the objects that Docker would return for them.
import { corpusExisting } from './corpus/recordCliRequests.ts'
import type { RecordedRequest } from './corpus/recordingEngine.ts'
import {
  liveFileObject,
  liveNetwork,
  liveService,
  type LiveStack,
} from '#core/compose/export/deployedObjectSchemas.ts'

export function liveFromRequests(requests: readonly RecordedRequest[], stack: string | null): LiveStack {
  const bodies = (kind: string): { Name: string }[] =>
    requests.flatMap(({ path, body }) =>
      path === `/${kind}/create` && typeof body === 'object' && body !== null && 'Name' in body
        ? [{ ...body, Name: String(body.Name) }]
        : [],
    )
  return {
    stack,
    services: bodies('services').map((Spec) => liveService.parse({ ID: `service-id-of-${Spec.Name}`, Spec })),
    networks: [
      ...bodies('networks').map((body) => liveNetwork.parse({ ...body, Id: `network-id-of-${body.Name}` })),
      ...corpusExisting.networks.map((name) =>
        liveNetwork.parse({ Id: `network-id-of-${name}`, Name: name }),
      ),
    ],
    secrets: bodies('secrets').map((Spec) => liveFileObject.parse({ ID: `secret-id-of-${Spec.Name}`, Spec })),
    configs: bodies('configs').map((Spec) => liveFileObject.parse({ ID: `config-id-of-${Spec.Name}`, Spec })),
    // Define no address pools. Otherwise, a subnet from the stack file could fall inside a pool and look as
    // if Docker had assigned it.
    pools: { ranges: [], size: 24 },
  }
}
