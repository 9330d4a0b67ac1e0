// What the manual promises a team about one stack. This model must not use the code that it checks.
import { isDeepStrictEqual } from 'node:util'

/** Except for the image, each value is `FIELD-N`, where N is the step that introduced it. */
export interface Release {
  readonly image: string
  /** A variable in `.env`. */
  readonly host: string
  /** A variable from the deployer's environment. */
  readonly password: string
  /** A literal under `environment`. */
  readonly mode: string
  /** A line of an `env_file`. */
  readonly feature: string
  /** A variable in `.env` that only some releases use. */
  readonly extra: string | undefined
  readonly config: string
  readonly secret: string
}

export interface Revision {
  readonly id: string
  readonly number: number
  readonly release: Release
  readonly isRotation: boolean
  /** The ID of a rollback's target. */
  readonly restores?: string | undefined
  readonly isDetached?: boolean | undefined
}

export interface Expectation {
  /** A success must run one of these. There are two only if the manual allows either secret. */
  readonly releases: readonly [Release, ...Release[]]
  readonly mayRefuse?: boolean
  readonly restores?: string
}

const SHARED_REVISIONS = 5

export const isBroken = ({ image }: Release): boolean => image.endsWith(':broken')
const getStep = (value: string): number => Number(value.split('-')[1])

export class TeamModel {
  /** Newest first. */
  revisions: readonly Revision[] = []
  /** The release that the last successful step left running. */
  running: Release
  private readonly rotatedSecrets = new Set<string>()
  private readonly deployedSecrets = new Set<string>()

  constructor(first: Release) {
    this.running = first
  }

  /** The contents of the stack's editor. A failed deploy's files stay there. */
  get saved(): Release {
    return this.revisions[0]?.release ?? this.running
  }

  /** A repeated deploy and a rotation are not releases. A repeated rollback stays back. */
  get defaultRollbackTarget(): Revision | undefined {
    const find = (id?: string) => this.revisions.find((each) => each.id === id)
    const ageOf = (each?: Revision): number =>
      each?.restores ? ageOf(find(each.restores)) : (each?.number ?? 0)
    const [newest] = this.revisions
    const left = this.revisions.find((each) => ageOf(each) !== ageOf(newest))
    if (newest?.restores && (newest.isDetached || ageOf(left) > ageOf(newest))) return find(newest.restores)
    const candidates = this.revisions.filter(({ release }, index) => index === 0 || !isBroken(release))
    return candidates.find(({ release }, index) => {
      const newer = candidates[index - 1]
      return newer !== undefined && !newer.isRotation && !isDeepStrictEqual(newer.release, release)
    })
  }

  expectPipelineDeploy(files: Release, existingSecrets: ReadonlySet<string>): Expectation {
    const kept = { ...files, secret: this.running.secret }
    const isOutdated = getStep(files.secret) < getStep(kept.secret)
    if (!isOutdated) return { releases: [files] }
    const isKnown = this.deployedSecrets.has(files.secret) && this.rotatedSecrets.has(kept.secret)
    return { releases: isKnown ? [kept] : [kept, files], mayRefuse: !existingSecrets.has(files.secret) }
  }

  expectRollback(
    { id: restores, release }: Revision,
    isPipeline: boolean,
    existingSecrets: ReadonlySet<string>,
  ): Expectation {
    const kept = { ...release, secret: this.running.secret }
    const crossesRotation = [...this.rotatedSecrets].some(
      (each) => getStep(release.secret) < getStep(each) && getStep(each) <= getStep(kept.secret),
    )
    if (isPipeline && crossesRotation && this.rotatedSecrets.has(kept.secret))
      return { releases: [kept], restores }
    return {
      restores,
      releases: isPipeline && crossesRotation ? [release, kept] : [release],
      mayRefuse: !existingSecrets.has(release.secret),
    }
  }

  addRotation(secret: string): void {
    this.rotatedSecrets.add(secret)
  }

  /** `newest` is the newest revision after the step. A step without changes may not have added one. */
  record(release: Release, newest: Revision): void {
    if (newest.id !== this.revisions[0]?.id) this.revisions = [newest, ...this.revisions]
    const wayBack = [this.revisions.find((each) => !isBroken(each.release)), this.defaultRollbackTarget]
    this.revisions = this.revisions.filter(
      (each, index) => index < SHARED_REVISIONS || wayBack.includes(each),
    )
    if (isBroken(release)) return
    this.running = release
    this.deployedSecrets.add(release.secret)
  }
}
