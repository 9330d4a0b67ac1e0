import { Button } from '@mantine/core'
import { useState } from 'react'
import { buildExportCommands, DEFAULT_EXPORT_PATH } from '#shared/storage/exportCommands.ts'
import { useClusterSelect } from '#api/clusterHooks.ts'
import { CommandLine } from '#ui/CommandLine.tsx'
import { StatusLabel } from '#ui/status/StatusLabel.tsx'
import classes from './Storage.module.css'

interface ExportCommandsProps {
  readonly path: string
  readonly onPathChange: (path: string) => void
}

export function ExportCommands({ path, onPathChange }: ExportCommandsProps) {
  const [isOpen, setOpen] = useState(false)
  const toggle = () => {
    if (!isOpen && path === '') onPathChange(DEFAULT_EXPORT_PATH)
    setOpen(!isOpen)
  }
  return (
    <>
      <div>
        <Button size="compact-xs" variant="subtle" aria-expanded={isOpen} onClick={toggle}>
          No NFS server yet?
        </Button>
      </div>
      {isOpen && <Instructions path={path} />}
    </>
  )
}

function Instructions({ path }: Pick<ExportCommandsProps, 'path'>) {
  const nodes = useClusterSelect((state) => state.nodes)
  const { commands, problem, hasPublicAddress } = buildExportCommands(path, nodes)
  if (problem !== null) return <p className={classes.description}>{problem}</p>
  return (
    <>
      <p className={classes.description}>
        Run these commands on a Debian or Ubuntu server, then enter its address above. They give the nodes
        root access to the folder. After you add or remove a node, copy and run them again.
      </p>
      {hasPublicAddress && (
        <StatusLabel status="warn" wrap>
          These nodes use public addresses. NFS has no encryption or password, so use a private network or a
          VPN.
        </StatusLabel>
      )}
      <CommandLine commands={commands} label="Commands for the NFS host" />
    </>
  )
}
