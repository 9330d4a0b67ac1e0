// Renders the deployed stack and the stack files through the same exporter, so that a diff shows only real
// differences and no formatting changes.
import { STACK_LABEL } from '#shared/util/dockerLabels.ts'
import type { StackRequests } from '../buildDeployRequests.ts'
import { exportStack } from './exportStack.ts'
import { liveFileObject, liveNetwork, liveService, type LiveStack } from './deployedObjectSchemas.ts'

/** `live` and `requests` must describe the same stack. */
export function renderForDiff(
  live: LiveStack,
  requests: StackRequests,
): { readonly live: string; readonly files: string } {
  const objects = (
    declared: StackRequests['secrets'],
    deployed: LiveStack['secrets'],
  ): LiveStack['secrets'] => [
    ...declared.map(({ name, body }) => liveFileObject.parse({ ID: name, Spec: { ...body, Name: name } })),
    // Keep deployed objects from outside the stack, because the files may refer to them as external. Objects
    // that belong to the stack are taken only from the files.
    ...deployed.filter(
      ({ Spec }) => !belongsToStack(Spec.Labels, live) && !declared.some(({ name }) => name === Spec.Name),
    ),
  ]
  const desired: LiveStack = {
    ...live,
    services: requests.services.map(({ name, spec }) =>
      liveService.parse({ ID: name, Spec: { ...spec, Name: name } }),
    ),
    networks: [
      ...requests.networks.map(({ name, body }) => liveNetwork.parse({ ...body, Id: name, Name: name })),
      ...live.networks.filter(({ Labels }) => !belongsToStack(Labels, live)),
    ],
    secrets: objects(requests.secrets, live.secrets),
    configs: objects(requests.configs, live.configs),
  }
  return { live: textOf(live), files: textOf(desired) }
}

const belongsToStack = (labels: Readonly<Record<string, string>>, { stack }: LiveStack): boolean =>
  labels[STACK_LABEL] === stack

const textOf = (stack: LiveStack): string => exportStack(stack).source.files[0]?.text ?? ''
