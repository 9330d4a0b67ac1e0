// The cards below the field: the ways to deploy its text, or all ways if it is empty.
import { IconBox, IconFileCode, IconFolderOpen, IconGitPullRequest, IconTerminal2 } from '@tabler/icons-react'
import { assertNever } from '#shared/errors.ts'
import type { GitLocation } from '#shared/model/swarm/stack.ts'
import { DisabledReason } from '#ui/DisabledReason.tsx'
import { AttentionNotice } from '#ui/notice/AttentionNotice.tsx'
import { useDisabledReason, useGlobalRoleBlock } from '../actions/useDisabledReason.ts'
import { isYaml, sourceOf, starterComposeFile } from '../codeEditor/sourceEdits.ts'
import { CardButton } from './Card.tsx'
import { ChooseFilesButton, FolderCard } from './FilePickers.tsx'
import type { DeployInput } from './recognizeInput.ts'
import type { DeployForms } from './useDeployForms.ts'
import classes from './Deploy.module.css'

interface SourceCardsProps {
  readonly input: DeployInput
  readonly isImageDefault: boolean
  readonly forms: DeployForms
  readonly onGitStack: (location: GitLocation) => void
  readonly onPath: () => void
}

export function SourceCards({ input, isImageDefault, forms, onGitStack, onPath }: SourceCardsProps) {
  const clusterBlock = useDisabledReason('cluster')
  const adminBlock = useGlobalRoleBlock()
  const renderGitCard = (location: GitLocation, isDefault = false) => (
    <CardButton
      icon={<IconGitPullRequest />}
      name="Git repository"
      description="A Compose project or source code"
      isDefault={isDefault}
      onClick={() => onGitStack(location)}
    />
  )
  switch (input.kind) {
    case 'empty':
    case 'search':
    case 'image': {
      const image = input.kind === 'image' ? input.image : undefined
      return (
        <>
          <FolderCard onOpen={forms.openFiles} onPath={adminBlock === null ? onPath : null} />
          {renderGitCard({ url: '', ref: '', path: '' })}
          <div className={classes.withMenu}>
            <CardButton
              icon={<IconFileCode />}
              name="Compose file"
              description="Write one, or drop it here"
              onClick={() =>
                void forms.openStack({ name: '', source: sourceOf(starterComposeFile), isUnedited: true })
              }
            />
            <ChooseFilesButton onOpen={forms.openFiles} />
          </div>
          <DisabledReason reason={clusterBlock}>
            <CardButton
              icon={<IconBox />}
              name="Image"
              description={image === undefined ? 'One service from a registry' : `Run ${image} as a service`}
              isDefault={isImageDefault && clusterBlock === null}
              onClick={() => forms.openService(image)}
            />
          </DisabledReason>
        </>
      )
    }
    case 'compose':
    case 'command': {
      const { kind, name, compose, skipped } = input
      return (
        <CardButton
          icon={kind === 'compose' ? <IconFileCode /> : <IconTerminal2 />}
          name={kind === 'compose' ? 'Compose file' : 'Docker command'}
          description={kind === 'compose' ? 'Open it in the stack editor' : 'Convert it to a Compose file'}
          isDefault
          onClick={() =>
            kind === 'compose'
              ? forms.openPasted(sourceOf(compose), name)
              : void forms.openStack({ name, source: sourceOf(compose), skippedFlags: skipped })
          }
        />
      )
    }
    case 'git':
      return renderGitCard(input.location, true)
    case 'path':
      return (
        <>
          <DisabledReason reason={adminBlock}>
            <CardButton
              icon={isYaml(input.path) ? <IconFileCode /> : <IconFolderOpen />}
              name={isYaml(input.path) ? 'Compose file' : 'Folder'}
              description="On the computer that runs Swarmdeck"
              isDefault={adminBlock === null}
              onClick={() => forms.openFiles(input.path)}
            />
          </DisabledReason>
          {!isYaml(input.path) && renderGitCard({ url: input.path, ref: '', path: '' })}
        </>
      )
    case 'invalid':
      return <AttentionNotice tone="warn" title={input.error} />
    default:
      return assertNever(input)
  }
}
