// Summarizes a stack's files without contacting a cluster. The summary lists problems, object names,
// variables, profiles and missing files.
import { AFTER_LABEL, parseStartOrder } from '#shared/compose/startOrder.ts'
import { RUN_ONCE_LABEL } from '#shared/model/swarm/service.ts'
import type { StackCheck } from '#shared/model/swarm/stack.ts'
import type { ComposeFile } from '../composeFile.ts'
import type { LoadedFiles } from './loadFiles.ts'
import { textOf, textsOf } from './valueReader.ts'
import { at, entriesOf, placeOf, type Tree } from './yamlTree.ts'

/** `file` is null if loading failed. The summary is then built from the YAML files that could be parsed. */
export function buildStackCheck(
  loaded: LoadedFiles,
  file: ComposeFile | null,
  fitsSwarm: boolean,
): StackCheck {
  const names = (section: string): string[] => [
    ...new Set(loaded.trees.flatMap((tree) => entriesOf(at(tree, section)).map((entry) => entry.key))),
  ]
  return {
    problems: [...loaded.problems.all],
    services: servicesOf(loaded.trees, file),
    networks: names('networks'),
    volumes: names('volumes'),
    secrets: names('secrets'),
    configs: names('configs'),
    profiles: profilesOf(loaded.trees),
    variables: [...loaded.variables.list],
    missingFiles: loaded.files.missing,
    fitsSwarm,
  }
}

function servicesOf(trees: readonly Tree[], file: ComposeFile | null): StackCheck['services'] {
  const servicesByName = new Map<string, StackCheck['services'][number]>()
  for (const entry of trees.flatMap((tree) => entriesOf(at(tree, 'services')))) {
    const previous = servicesByName.get(entry.key)
    const image = textOf(at(entry.value, 'image')) ?? previous?.image ?? ''
    servicesByName.set(entry.key, {
      name: entry.key,
      image,
      place: previous?.place ?? placeOf(entry.keySpan),
    })
  }
  const merged = new Map(file?.services.map((service) => [service.name, service]))
  return [...servicesByName.values()].map((service) => {
    const { image = service.image, deploy, ports } = merged.get(service.name) ?? {}
    const { [AFTER_LABEL]: after, [RUN_ONCE_LABEL]: runOnce } = deploy?.labels ?? {}
    return {
      ...service,
      image,
      ...(after && { after: parseStartOrder(after)?.map((each) => each.service) }),
      ...(runOnce === 'true' && { runsOnce: true }),
      ...(ports && { ports: [...new Set(ports.flatMap(({ published }) => published || []))] }),
    }
  })
}

const profilesOf = (trees: readonly Tree[]): string[] => [
  ...new Set(
    trees.flatMap((tree) =>
      entriesOf(at(tree, 'services')).flatMap(({ value }) => textsOf(at(value, 'profiles')) ?? []),
    ),
  ),
]
