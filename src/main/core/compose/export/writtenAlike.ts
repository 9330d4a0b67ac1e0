// Renders the deployed stack and the stack files through the same exporter, so that a diff shows only real
// differences and no formatting changes.
import type { StackRequests } from '../stackRequests.ts'
import { exportStack } from './exportStack.ts'
import { liveFileObject, liveNetwork, liveService, type LiveStack } from './liveRecords.ts'

/** `live` and `requests` must describe the same stack. */
export function writtenAlike(
  live: LiveStack,
  requests: StackRequests,
): { readonly live: string; readonly files: string } {
  const objects = (own: StackRequests['secrets'], there: LiveStack['secrets']): LiveStack['secrets'] => [
    ...own.map(({ name, body }) => liveFileObject.parse({ ID: name, Spec: { ...body, Name: name } })),
    // Keep external objects so that references resolve. The stack's own objects come only from the files.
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
