// Lists the host folders of a backup with their sizes, and lets the user leave out a mount or a subfolder.
import { ActionIcon, Button, Checkbox, TextInput } from '@mantine/core'
import { IconChevronDown, IconChevronRight } from '@tabler/icons-react'
import { useState, type ReactNode } from 'react'
import { MAX_EXCLUDED_PATHS } from '#shared/actions/backups.ts'
import type { ClusterData } from '#shared/storage/backup.ts'
import { cleanPath, isHostPath, isInFolder } from '#shared/storage/hostPaths.ts'
import { formatBytes, formatList } from '#ui/format.ts'
import { plainText } from '#ui/form/inputProps.ts'
import { toPathsOnNodes, useHostPathSize, type MeasuredSize } from './useHostPathSize.ts'
import classes from './HostFolderList.module.css'

interface Selection {
  readonly connectionId: string
  /** Volume names, and host paths normalized with `cleanPath`. */
  readonly exclude: readonly string[]
  readonly onChange: (exclude: readonly string[]) => void
}

interface HostFolderListProps extends Selection {
  readonly folders: readonly ClusterData[]
  readonly error: string | null
}

export function HostFolderList({ folders, error, ...selection }: HostFolderListProps) {
  const { exclude, onChange } = selection
  const mounts = Map.groupBy(toPathsOnNodes(folders), ({ path }) => path)
  if (mounts.size === 0 && exclude.length === 0) return null
  const paths = [...mounts.keys()].sort()
  // A rule can exclude a volume by name, or a path that no service mounts at the moment.
  const others = exclude.filter((each) => !paths.some((path) => isInFolder(each, path)))
  return (
    <fieldset className={classes.folders}>
      <legend>Host folders</legend>
      <ul className={classes.list}>
        {paths.map((path) => (
          <MountRow
            key={path}
            {...selection}
            path={path}
            nodes={mounts.get(path)?.map(({ node }) => node) ?? []}
            isFile={folders.some(({ hostPath, isFile }) => hostPath === path && isFile === true)}
          />
        ))}
        {others.map((path) => (
          <li key={path}>
            <Row {...selection} path={path} label={path} />
          </li>
        ))}
      </ul>
      {error !== null && (
        <p role="alert" className={classes.error}>
          {error}
        </p>
      )}
      {folders.some(({ isFile }) => isFile !== true) && (
        <PathField
          mounts={paths}
          isFull={exclude.length >= MAX_EXCLUDED_PATHS}
          onAdd={(path) => onChange([...new Set([...exclude, path])])}
        />
      )}
    </fieldset>
  )
}

interface FolderProps extends Selection {
  readonly path: string
  readonly nodes: readonly string[]
}

function MountRow({ isFile, ...props }: FolderProps & { readonly isFile: boolean }) {
  const { connectionId, path, nodes, exclude } = props
  const size = useHostPathSize(
    connectionId,
    nodes.map((node) => ({ node, path })),
  )
  const [isOpen, setOpen] = useState(false)
  const subfolders = new Map(size.subfolders.map(({ name, bytes }) => [`${path}/${name}`, bytes]))
  // Subfolders that are left out stay visible while the folder is collapsed.
  const shown = new Set([
    ...(isOpen ? subfolders.keys() : []),
    ...exclude.filter((each) => each !== path && isInFolder(each, path)),
  ])
  const Chevron = isOpen ? IconChevronDown : IconChevronRight
  return (
    <li>
      <Row
        {...props}
        label={path}
        toggle={
          !isFile &&
          subfolders.size > 0 && (
            <ActionIcon
              size={20}
              variant="subtle"
              color="gray"
              aria-label={`Subfolders of ${path}`}
              aria-expanded={isOpen}
              onClick={() => setOpen(!isOpen)}
            >
              <Chevron size={14} stroke={1.6} aria-hidden />
            </ActionIcon>
          )
        }
      >
        <span className={classes.nodes}>{formatList([...new Set(nodes)], 2)}</span>
        <Size size={size} />
      </Row>
      {shown.size > 0 && (
        <ul className={classes.subfolders}>
          {[...shown].map((each) => (
            <li key={each}>
              <Row {...props} path={each} label={each.slice(path.length + 1)}>
                {subfolders.has(each) ? (
                  <span className={classes.size}>{formatSize(subfolders.get(each) ?? null)}</span>
                ) : (
                  <SubfolderSize {...props} path={each} />
                )}
              </Row>
            </li>
          ))}
        </ul>
      )}
    </li>
  )
}

interface RowProps extends Selection {
  readonly path: string
  readonly label: string
  readonly toggle?: ReactNode
  readonly children?: ReactNode
}

function Row({ path, label, toggle, children, exclude, onChange }: RowProps) {
  const isListed = exclude.includes(path)
  const isParentExcluded = exclude.some((each) => each !== path && isInFolder(path, each))
  return (
    <div className={classes.row}>
      <span className={classes.toggle}>{toggle}</span>
      <Checkbox
        className={classes.name}
        label={label}
        aria-label={path}
        checked={!isListed && !isParentExcluded}
        disabled={isParentExcluded || (!isListed && exclude.length >= MAX_EXCLUDED_PATHS)}
        onChange={() => onChange(isListed ? exclude.filter((each) => each !== path) : [...exclude, path])}
      />
      {children}
    </div>
  )
}

const formatSize = (bytes: number | null): string => (bytes === null ? 'Size unknown' : formatBytes(bytes))

function Size({ size: { bytes, isPending, error, retry } }: { readonly size: MeasuredSize }) {
  if (error === null || isPending)
    return <span className={classes.size}>{isPending ? 'Measuring…' : formatSize(bytes)}</span>
  return (
    <Button size="compact-xs" variant="subtle" title={error.message} onClick={retry}>
      Could not measure. Retry
    </Button>
  )
}

function SubfolderSize({ connectionId, path, nodes }: FolderProps) {
  const size = useHostPathSize(
    connectionId,
    nodes.map((node) => ({ node, path })),
  )
  return <Size size={size} />
}

interface PathFieldProps {
  readonly mounts: readonly string[]
  readonly isFull: boolean
  readonly onAdd: (path: string) => void
}

/** Also adds the path when it loses the focus, so that a backup never starts without a path that was typed. */
function PathField({ mounts, isFull, onAdd }: PathFieldProps) {
  const [text, setText] = useState('')
  const [error, setError] = useState<string | null>(null)
  const add = (): void => {
    const typed = text.trim()
    if (typed === '') return
    const path = cleanPath(typed)
    if (!isHostPath(typed) || !mounts.some((mount) => isInFolder(path, mount)))
      return setError('Enter the full path of a folder inside one of these folders.')
    if (isFull) return setError(`You can leave out at most ${MAX_EXCLUDED_PATHS} paths.`)
    onAdd(path)
    setText('')
  }
  return (
    <TextInput
      size="xs"
      aria-label="Folder to leave out"
      placeholder="Leave out another folder: type its full path"
      value={text}
      error={error}
      maxLength={1024}
      onChange={({ currentTarget }) => {
        setText(currentTarget.value)
        setError(null)
      }}
      onBlur={add}
      onKeyDown={(event) => {
        if (event.key !== 'Enter') return
        event.preventDefault()
        add()
      }}
      {...plainText}
    />
  )
}
