// Describes a stack's code and built images by their commit, without the internal names, constraints and labels.
import { APP_LABEL, readAppRecord } from '../apps/appStateLabels.ts'
import { STACK_IMAGE_LABEL } from '../util/dockerLabels.ts'
import { isBuiltImage } from '../apps/localImages.ts'
import { isImageConstraint } from '../swarm/imageConstraint.ts'
import { FILES_LABEL_PREFIX } from './folderVolumes.ts'
import { DOMAINS_LABEL } from './projectDomains.ts'
import type { PlanField, PlanItem, StackPlan, StackRevision, StackSource } from '../model/swarm/stack.ts'

export type Code = Pick<StackRevision, 'commit' | 'subject' | 'isDirty' | 'isUnverified'>

export const BUILT_IMAGE_PATTERN = /[\w.:/-]+_build(?:(?::[0-9a-f]{12}|@sha256:)[^\s,]*|(?=\]))/g

/** For example, `247865f Gift cards`. Empty without a commit. */
export function formatCode({ commit, subject = '', isDirty, isUnverified }: Code = {}): string {
  // Anyone with access to Docker can write a subject, and the command line prints it.
  const text = `${commit?.slice(0, 7)} ${subject.replaceAll(/\p{Cc}/gu, ' ')}`.trimEnd()
  const note = isDirty ? ' (with uncommitted changes)' : isUnverified ? ' (uploaded, may have changes)' : ''
  return commit === undefined ? '' : text + note
}

/** False if the first commit of either repository is unknown. */
export const isOtherRepository = ({ code }: StackSource, last: StackSource | undefined): boolean =>
  Boolean(code?.firstCommit && last?.code?.firstCommit && code.firstCommit !== last.code.firstCommit)

export const describeBuild = (code: Code = {}): string =>
  `built from ${formatCode({ ...code, subject: '' }) || 'source'}`

/** A stack's revision or an app's version. */
export type Release = Code & Pick<StackRevision, 'builds' | 'live'> & Partial<Pick<StackRevision, 'outcome'>>

export const listAppReleases = (labels: Readonly<Record<string, string>>): Release[] =>
  readAppRecord(labels)?.versions.map(({ commit, image }) => ({ commit, builds: [image] })) ?? []

/**
 * Returns undefined unless Swarmdeck built the image. Several commits can have the same image.
 * @param image its digest may be cut off with an ellipsis
 */
export function describeBuiltImage(image: string, releases: readonly Release[]): string | undefined {
  const start = image.replace(/…$/, '')
  const users = releases.filter(({ builds }) =>
    builds?.some((each) => (start === image ? each === image : each.startsWith(start))),
  )
  return users.length > 0 || isBuiltImage(start)
    ? describeBuild(users.find(({ live }) => live) ?? users[0])
    : undefined
}

export function hasOnlyFailedDeploys(image: string, releases: readonly Release[]): boolean {
  const users = releases.filter(({ builds }) => builds?.includes(image))
  return users.length > 0 && users.every(({ outcome }) => outcome === 'failed' || outcome === 'rolledBack')
}

/** Describes a service's changed image by its commit, and omits the fields that only follow the image. */
export function withCommits(fields: readonly PlanField[], releases: readonly Release[]): PlanField[] {
  const hasImage = fields.some(({ name }) => name === 'image')
  return fields.map(describeFilesLabel).flatMap((field) => {
    if (hasImage && field.name === `deploy.labels.${APP_LABEL}`) return []
    if (field.name !== 'image') return hideBuildField(field, 'a build', 'another build')
    const describe = (image: string | null) => image && (describeBuiltImage(image, releases) ?? image)
    const [now, after] = [describe(field.now), describe(field.after)]
    return {
      ...field,
      now,
      after: after === now && field.now !== field.after ? `${after} (another build)` : after,
    }
  })
}

/** If the image changed, omits the fields that change with it: its label, and a built image's constraint. */
export const withoutImageFields = (drift: readonly string[], image = ''): string[] =>
  drift.filter(
    (field) =>
      !drift.includes('image') ||
      (field !== `deploy.labels.${STACK_IMAGE_LABEL}` &&
        !(field === 'placement.constraints' && isBuiltImage(image))),
  )

type Changes = Pick<StackPlan, 'stack' | 'items' | 'builds'> & { readonly code?: Code | undefined }

export const willBuild = ({ stack, builds = [] }: Changes, { kind, name }: PlanItem): boolean =>
  kind === 'service' && builds.some(({ services }) => services.includes(name.slice(stack.length + 1)))

/** @param before describes the builds that the changes replace */
export const withoutBuildFields = (changes: Changes, before = 'current build'): PlanItem[] =>
  changes.items.map((item) => {
    const isPending = willBuild(changes, item)
    const fields = withoutRouteLabels(item.fields)
      .map(describeFilesLabel)
      // The platforms are unknown until the image is built.
      .filter(({ name }) => !isPending || !name.startsWith('platforms.'))
      .flatMap((field) => hideBuildField(field, before, describeBuild(changes.code)))
    // A build can result in the image that is already running.
    const mayStay = isPending && item.verb === 'update' && fields.every(({ name }) => name === 'image')
    return mayStay
      ? { ...item, fields, note: item.note.replace(/\bwill\b/, 'may'), mayStay }
      : { ...item, fields }
  })

function describeFilesLabel(field: PlanField): PlanField {
  const prefix = `labels.${FILES_LABEL_PREFIX}`
  if (!field.name.startsWith(prefix)) return field
  const [now, after] = [field.now && 'deployed version', field.after && 'new version']
  return { ...field, name: `files of ${field.name.slice(prefix.length)}`, now, after }
}

/** A project's domains stand for the labels that route them. */
function withoutRouteLabels(fields: readonly PlanField[]): readonly PlanField[] {
  const domains = fields.find(({ name }) => name.endsWith(`labels.${DOMAINS_LABEL}`))
  if (domains === undefined) return fields
  const others = fields.filter((each) => each !== domains && !/labels\.traefik\./.test(each.name))
  return [{ ...domains, name: 'domain' }, ...others]
}

/** Returns nothing for a constraint or label that only follows the image. */
export function hideBuildField(field: PlanField, oldBuild: string, newBuild: string): PlanField[] {
  const [now, after] = [hideBuild(field.now, oldBuild), hideBuild(field.after, newBuild)]
  if (now === field.now && after === field.after) return [field]
  const isSame = hideBuild(field.now, 'built') === hideBuild(field.after, 'built')
  if (isSame && (field.name !== 'image' || field.now === field.after)) return []
  return [{ ...field, now, after: after === now ? `${after} again` : after }]
}

const hideBuild = (value: string | null, text: string): string | null =>
  value &&
  (value
    .split(', ')
    .filter((each) => !isImageConstraint(each))
    .join(', ')
    .replaceAll(BUILT_IMAGE_PATTERN, text) ||
    null)
