// What runs and what files would make of it, both written as a stack file by the same hand: what differs between the two
// texts then differs in the swarm, and not in how somebody writes.
import type { StackRequests } from '../stackRequests.ts'
import { exportStack } from './exportStack.ts'
import { liveFileObject, liveNetwork, liveService, type LiveStack } from './liveRecords.ts'

/** @param requests of the files @param live as it runs, of the same stack. Pure. */
export function writtenAlike(
  live: LiveStack,
  requests: StackRequests,
): { readonly live: string; readonly files: string } {
  const objects = (own: StackRequests['secrets'], there: LiveStack['secrets']): LiveStack['secrets'] => [
    ...own.map(({ name, body }) => liveFileObject.parse({ ID: name, Spec: { ...body, Name: name } })),
    // Those of others are named by their ids or names; those of the stack are as the files say, or gone.
    ...there.filter(({ Spec }) => !isOwn(Spec.Labels, live) && !own.some(({ name }) => name === Spec.Name)),
  ]
  const asked: LiveStack = {
    ...live,
    services: requests.services.map(({ name, spec }) =>
      liveService.parse({ ID: name, Spec: { ...spec, Name: name } }),
    ),
    networks: [
      ...requests.networks.map(({ name, body }) => liveNetwork.parse({ ...body, Id: name, Name: name })),
      ...live.networks.filter(({ Labels }) => !isOwn(Labels, live)),
    ],
    secrets: objects(requests.secrets, live.secrets),
    configs: objects(requests.configs, live.configs),
  }
  return { live: textOf(live), files: textOf(asked) }
}

const isOwn = (labels: Readonly<Record<string, string>>, { stack }: LiveStack): boolean =>
  labels['com.docker.stack.namespace'] === stack

const textOf = (stack: LiveStack): string => exportStack(stack).source.files[0]?.text ?? ''
