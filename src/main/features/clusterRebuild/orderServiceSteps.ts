// Creates and checks the restored services in their start order.
import { databaseStorage } from '#shared/databases/databaseStorage.ts'
import { AppError } from '#shared/errors.ts'
import { formatList } from '#core/actions/previewText.ts'
import type { Step } from '#core/actions/steps.ts'
import { rawSpec, type RawSpec } from '#core/state/read/rawService.ts'
import { toHeldSpec, withoutHold } from '#core/state/read/heldJob.ts'
import { findMigrations, readStartOrder } from '../stacks/index.ts'
import { isolateFailures } from './rebuildPlan.ts'

interface ServiceSteps {
  /** The services to create. */
  readonly services: ReadonlyArray<{ readonly spec: RawSpec; readonly mapped: RawSpec }>
  /** The services that an interrupted restore has created. */
  readonly unchecked: readonly RawSpec[]
  readonly failed: Set<string>
  /** The specs that `createStep` sends, by name. */
  readonly finalSpecs: Map<string, RawSpec>
  readonly createStep: (mapped: RawSpec) => Step
  readonly checkStep: (spec: RawSpec, isBlocking: boolean) => Step
}

export function orderServiceSteps({
  services,
  unchecked,
  failed,
  finalSpecs,
  createStep,
  checkStep,
}: ServiceSteps): Step[] {
  const specs = [...services.map(({ spec }) => spec), ...unchecked]
  const order = readStartOrder(specs)
  const migrations = findMigrations(specs)
  const listDependencies = ({ Name }: RawSpec): string[] => [...(order.get(Name)?.keys() ?? [])]
  const awaited = new Set(services.flatMap(({ spec }) => listDependencies(spec)))
  const isNewDatabase = (spec: RawSpec): boolean =>
    !unchecked.includes(spec) && databaseStorage(spec) !== null
  // A service has more dependencies than any of its dependencies. Databases start first even without a label,
  // because many apps exit if their database does not respond.
  const getRank = (spec: RawSpec): number => listDependencies(spec).length || (isNewDatabase(spec) ? -1 : 0)
  const isBlocking = (spec: RawSpec): boolean => awaited.has(spec.Name) || getRank(spec) < 0
  const create = ({ spec, mapped }: ServiceSteps['services'][number]): Step => {
    const step = createStep(mapped)
    return isolateFailures(failed)([spec.Name], {
      ...step,
      run: (tools, signal) => {
        const missing = listDependencies(spec).filter((name) => failed.has(name))
        if (missing.length > 0)
          throw new AppError(
            'operation.failed',
            `${spec.Name} was not created, because it needs ${formatList(missing)}.`,
          )
        // A backup does not say whether its data has the migration's result, so the next deploy runs it.
        if (migrations.has(spec.Name) && withoutHold(spec).Mode?.Replicated?.Replicas !== 0)
          finalSpecs.set(spec.Name, rawSpec.parse(toHeldSpec(finalSpecs.get(spec.Name) ?? spec, 'failed')))
        return step.run(tools, signal)
      },
    })
  }
  return [
    ...[...new Set(specs.map(getRank))]
      .toSorted((a, b) => a - b)
      .flatMap((rank) => [
        ...services.filter(({ spec }) => getRank(spec) === rank).map(create),
        ...specs
          .filter((spec) => getRank(spec) === rank && isBlocking(spec))
          .map((spec) => checkStep(spec, true)),
      ]),
    ...specs.filter((spec) => !isBlocking(spec)).map((spec) => checkStep(spec, false)),
  ]
}
