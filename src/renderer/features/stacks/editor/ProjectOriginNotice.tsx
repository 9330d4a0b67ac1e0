// Offers to translate a deployed Compose project again, which the editor needs in order to show its choices.
import { Button } from '@mantine/core'
import { useMemo } from 'react'
import { useNavigate } from 'react-router'
import { readProjectRecord } from '../../../../shared/compose/projectRecord.ts'
import type { StackSource } from '../../../../shared/model/swarm/stack.ts'
import { DisabledReason } from '../../../ui/DisabledReason.tsx'
import { useGlobalRoleBlock, useRoleBlock } from '../../actions/useDisabledReason.ts'
import classes from './Editor.module.css'

interface ProjectOriginNoticeProps {
  readonly source: StackSource
  readonly isPlanning: boolean
}

export function ProjectOriginNotice({ source, isPlanning }: ProjectOriginNoticeProps) {
  const navigate = useNavigate()
  const [adminBlock, roleBlock] = [useGlobalRoleBlock(), useRoleBlock()]
  const origin = useMemo(() => readProjectRecord(source)?.origin, [source])
  const isFolder = origin === 'folder'
  if (!isFolder && (origin !== 'git' || isPlanning)) return null
  return (
    <div className={classes.banner} role="status">
      <span>
        {isFolder
          ? `Changes in ${source.origin?.folder} since the last deploy are not included.`
          : 'These files were translated from the repository’s Compose project.'}
      </span>
      <DisabledReason reason={isFolder ? adminBlock : roleBlock}>
        <Button
          size="xs"
          variant="default"
          onClick={() => void navigate(`?files=project${isPlanning ? '&step=plan' : ''}`)}
        >
          {isFolder ? 'Read folder again' : 'Change choices'}
        </Button>
      </DisabledReason>
    </div>
  )
}
