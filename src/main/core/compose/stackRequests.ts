// Converting: the bodies that `docker stack deploy` would send for a stack file, before anything is compared with what is
// live. Pure.
import { AppError } from '../../../shared/errors.ts'
import type { ComposeProblem } from '../../../shared/model/stack.ts'
import type { ComposeFile } from './composeFile.ts'
import { type Converting, type ConvertProblem, type Json, scoped } from './convert/converting.ts'
import { fileObjects } from './convert/fileObjects.ts'
import { usedNetworks } from './convert/networks.ts'
import { pathInWords } from './load/problems.ts'
import { serviceSpec } from './convert/service.ts'

export type { ConvertProblem, Json } from './convert/converting.ts'

export interface StackRequests {
  /** Those that the stack owns and a service is on; POST /networks/create. `name` is the engine's name. */
  readonly networks: readonly { readonly name: string; readonly body: Json }[]
  /** Names that must be there already, and be of scope swarm. */
  readonly externalNetworks: readonly string[]
  /** POST /secrets/create, /configs/create; `Data` in base64. */
  readonly secrets: readonly { readonly name: string; readonly body: Json }[]
  readonly externalSecrets: readonly string[]
  readonly configs: readonly { readonly name: string; readonly body: Json }[]
  readonly externalConfigs: readonly string[]
  /** In the order in which they are sent: the file's (the CLI's own is a different one each time). */
  readonly services: readonly {
    /** As the file calls it, and as the engine does. */
    readonly key: string
    readonly name: string
    /** POST /services/create; its secrets and configs are by name: `withObjectIds` fills in their ids. */
    readonly spec: Json
  }[]
}

/**
 * @param apiVersion of the engine, as `1.41`: fields that it does not know are left out as the CLI leaves them out
 * Errors: `compose.invalid` for what only converting finds out, as a mount of an unknown volume; `details.problems`.
 */
export function stackRequests(file: ComposeFile, stack: string, apiVersion: string): StackRequests {
  const { requests, problems } = convert(file, stack, apiVersion)
  const [first] = problems
  if (first === undefined) return requests
  throw new AppError('compose.invalid', first.message, {
    hint: first.hint,
    details: { problems: problems.map(asComposeProblem) },
  })
}

/** Without a place: who loaded the file knows it, by the path. */
const asComposeProblem = ({ path, message, hint }: ConvertProblem): ComposeProblem => ({
  path,
  message,
  hint,
  severity: 'error',
  code: 'compose.convert',
  place: null,
})

/** All that keeps `file` from being converted, each with its path. */
export const convertProblems = (file: ComposeFile): readonly ConvertProblem[] =>
  convert(file, 'stack', '1.41').problems

function convert(
  file: ComposeFile,
  stack: string,
  apiVersion: string,
): { readonly requests: StackRequests; readonly problems: readonly ConvertProblem[] } {
  const problems: ConvertProblem[] = []
  const converting: Converting = {
    file,
    stack,
    apiVersion,
    complain: (at, message, hint) => {
      const path = pathInWords(at)
      // The config of a credential spec is looked at twice
      if (!problems.some((each) => each.path === path)) problems.push({ path, at, message, hint })
    },
  }
  const services = file.services.map((service) => ({
    key: service.name,
    name: scoped(stack, service.name),
    spec: serviceSpec(converting, service),
  }))
  const networks = usedNetworks(converting)
  const secrets = fileObjects(converting, 'secret')
  const configs = fileObjects(converting, 'config')
  return {
    problems,
    requests: {
      networks: networks.own,
      externalNetworks: networks.external,
      secrets: secrets.own,
      externalSecrets: secrets.external,
      configs: configs.own,
      externalConfigs: configs.external,
      services,
    },
  }
}
