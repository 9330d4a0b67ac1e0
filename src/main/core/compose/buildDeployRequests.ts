// Builds the request bodies that `docker stack deploy` would send, without reading the cluster's state.
import { AppError } from '#shared/errors.ts'
import type { ComposeProblem } from '#shared/model/swarm/stack.ts'
import type { ServiceSpec } from '#shared/services/dockerSpec.ts'
import type { ComposeFile } from './composeFile.ts'
import {
  type ConversionContext,
  type ConvertProblem,
  type Json,
  scopedName,
} from './convert/conversionContext.ts'
import { convertFileObjects } from './convert/secretsAndConfigs.ts'
import { usedNetworks } from './convert/networks.ts'
import { formatKeyPath } from './load/problems.ts'
import { serviceSpec } from './convert/service.ts'

export type { ConvertProblem, Json } from './convert/conversionContext.ts'

export interface StackRequests {
  /**
   * Bodies for POST /networks/create. Only networks that a service uses are included. `name` is the network's
   * name in Docker.
   */
  readonly networks: readonly { readonly name: string; readonly body: Json }[]
  /** These networks must already exist and have swarm scope. */
  readonly externalNetworks: readonly string[]
  /** Bodies for POST /secrets/create and /configs/create. `Data` is base64. */
  readonly secrets: readonly { readonly name: string; readonly body: Json }[]
  readonly externalSecrets: readonly string[]
  readonly configs: readonly { readonly name: string; readonly body: Json }[]
  readonly externalConfigs: readonly string[]
  /** Services are deployed in file order, whereas the Docker CLI deploys them in random order. */
  readonly services: readonly {
    /** `key` is the name in the file, and `name` is the name in Docker. */
    readonly key: string
    readonly name: string
    /** The body for POST /services/create. Call `withObjectIds` to add the secret and config IDs. */
    readonly spec: ServiceSpec
  }[]
}

/**
 * Throws AppError `compose.invalid` if the file cannot be converted, for example because a
 * volume is not declared. All errors are listed in `details.problems`.
 * @param apiVersion The Docker API version, such as `1.41`. Fields that this version lacks are omitted.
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

/** The result has no line or column. The caller can look them up from the key path. */
const asComposeProblem = ({ path, message, hint }: ConvertProblem): ComposeProblem => ({
  path,
  message,
  hint,
  severity: 'error',
  code: 'compose.convert',
  place: null,
})

export const convertProblems = (file: ComposeFile): readonly ConvertProblem[] =>
  convert(file, 'stack', '1.41').problems

function convert(
  file: ComposeFile,
  stack: string,
  apiVersion: string,
): { readonly requests: StackRequests; readonly problems: readonly ConvertProblem[] } {
  const problems: ConvertProblem[] = []
  const context: ConversionContext = {
    file,
    stack,
    apiVersion,
    report: (at, message, hint) => {
      const path = formatKeyPath(at)
      // Keep one problem per key. `credential_spec.config` is resolved twice and would otherwise be listed
      // twice.
      if (!problems.some((each) => each.path === path)) problems.push({ path, at, message, hint })
    },
  }
  const services = file.services.map((service) => ({
    key: service.name,
    name: scopedName(stack, service.name),
    spec: serviceSpec(context, service),
  }))
  const networks = usedNetworks(context)
  const secrets = convertFileObjects(context, 'secret')
  const configs = convertFileObjects(context, 'config')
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
