// Gives the folders for data below a left-out mount their own volumes, as if the project had mounted them.
import { posix } from 'node:path'
import { DATA_FOLDERS_CHOICE, findDataFolder } from '#shared/storage/dataFolders.ts'
import { quoted, seqIn } from '#shared/yaml/yamlNodes.ts'
import { escapeDollars } from '#shared/compose/parseEnvStatement.ts'
import { isAtOrBelow, isPlaceholder, pathInFolder } from '../../mountedFiles.ts'
import { expandVariables, findChoice, type AdaptContext, type RuleContext } from '../ruleContext.ts'
import { decideBind } from './decideBind.ts'
import { inspectBind, isHiddenByMount, type RelativeBind } from './inspectBind.ts'

const FOREIGN_FOLDER =
  /(^|\/)(\.|(node_modules|venv|vendor|dist|build|target|static(files)?|tests?|fixtures|docs?)\/(?!uploads?$))/

const toChoiceId = ({ context, cleanTarget }: RelativeBind): string =>
  `${context.path}.volumes.${cleanTarget}`
const hasNoVolume = (bind: RelativeBind): boolean =>
  ['out', 'configs'].includes(
    findChoice(bind.context.stack.choices, toChoiceId(bind))?.way ?? decideBind(bind).way,
  )

export function addDataFolders(stack: AdaptContext): void {
  const { binds, choices, conversion } = stack
  const parents = [...binds.values()]
    .flat()
    .filter((each) => !conversion && !each.isOneFile && !each.localPath)
  const leftOut = parents.filter((each) => !each.readOnly && hasNoVolume(each))
  // The project's paths are stored apart from the services' choices, so that they survive a rename and a fresh clone.
  const folders = new Set([
    ...(choices[DATA_FOLDERS_CHOICE]?.text?.split('\n') ?? []),
    ...leftOut.flatMap(findFolders),
    ...[...Map.groupBy(parents, ({ context }) => context)].flatMap(([context, own]) =>
      own.some((each) => leftOut.includes(each)) || `${context.path}.${DATA_FOLDERS_CHOICE}` in choices
        ? proposeFolders(context, own)
        : [],
    ),
  ])
  if (folders.size > 0) choices[DATA_FOLDERS_CHOICE] = { text: [...folders].toSorted().join('\n') }
  for (const folder of [...folders].toSorted())
    for (const bind of parents.flatMap((parent) => mountFolder(parent, folder))) {
      if (bind.readOnly || decideBind(bind).kept) continue
      // If the tracked files were not read, Docker fills the volume from the image.
      const isUnread =
        bind.hasTrackedContent && bind.listing.read === 'none' && !bind.listing.digests?.tracked
      if (isUnread || decideBind(bind).way !== 'local')
        choices[toChoiceId(bind)] ??= { way: isUnread ? 'empty' : 'local' }
    }
}

/** In a new project, finds subfolders such as `uploads` that have no tracked content. */
function findFolders(parent: RelativeBind): string[] {
  const { context, projectPath, listing } = parent
  const findIn = (paths: readonly string[]) =>
    paths.flatMap((path) => {
      const name = findDataFolder(pathInFolder(path, projectPath))
      return name === undefined || FOREIGN_FOLDER.test(name) ? [] : posix.join(projectPath, name)
    })
  // A volume needs the folder's tracked files, also if it is chosen later.
  if (listing.read === 'none')
    for (const path of findIn(listing.tracked)) context.stack.unread.set(path, 'tracked')
  const withContent = findIn(listing.tracked.filter((path) => !isPlaceholder(path)))
  return findIn(context.stack.deployed ? [] : [...listing.tracked, ...listing.untracked]).filter(
    (path) => !withContent.includes(path) && !isHiddenByMount(parent, path),
  )
}

function proposeFolders(context: RuleContext, parents: readonly RelativeBind[]): string[] {
  const toProjectPaths = (text: string | null) =>
    (text?.split(',') ?? []).filter(Boolean).map((written) => {
      const path = posix.resolve('/', written.trim())
      const found = parents.flatMap(({ projectPath, cleanTarget }) => {
        const target = expandVariables(context, cleanTarget)
        return isAtOrBelow(path, target) && !/[:\n]/.test(path)
          ? posix.join(projectPath, pathInFolder(path, target))
          : []
      })
      return found.at(-1)
    })
  const isValid = (text: string | null) => !toProjectPaths(text).includes(undefined)
  const { text } = context.propose({
    key: DATA_FOLDERS_CHOICE,
    effect: 'changed',
    title: ({ text }) => (isValid(text) ? 'Folders to keep' : `${text} is not in a mounted folder`),
    reason: 'Files below a left-out mount are lost with their container.',
    hint: 'To give folders a volume with their current files, enter their paths in the container, separated by commas.',
    switchable: false,
    ways: [{ id: 'keep', label: 'Keep these folders in volumes' }],
    text: '',
    report: ({ text }) => (isValid(text) ? undefined : ['warning', 'dataFolderUnknown']),
  })
  return toProjectPaths(text).flatMap((path) => path ?? [])
}

function mountFolder(parent: RelativeBind, folder: string): RelativeBind | [] {
  const { context, projectPath, readOnly } = parent
  const { binds, targets } = context.stack
  if (folder === projectPath) return parent
  if (!isAtOrBelow(folder, projectPath) || isHiddenByMount(parent, folder)) return []
  const name = pathInFolder(folder, projectPath)
  const [source, target] = [
    `./${posix.join(parent.path, name)}`,
    `${parent.cleanTarget}/${escapeDollars(name)}`,
  ]
  const bind = inspectBind(context, { source, target, readOnly, options: readOnly ? ['ro'] : [] })
  seqIn(context.node, 'volumes')?.items.push(
    quoted([escapeDollars(source), target, ...bind.options].join(':')),
  )
  targets.set(context.service ?? '', [...(targets.get(context.service ?? '') ?? []), target])
  binds.set(folder, [...(binds.get(folder) ?? []), bind])
  return bind
}
