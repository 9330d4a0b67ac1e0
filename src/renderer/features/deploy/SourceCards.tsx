// The cards below the field: the ways to deploy its text, or all ways if it is empty.
import { Menu } from '@mantine/core'
import { IconBox, IconCode, IconFileCode, IconGitPullRequest, IconTerminal2 } from '@tabler/icons-react'
import { assertNever } from '../../../shared/errors.ts'
import type { GitLocation } from '../../../shared/model/swarm/stack.ts'
import { DisabledReason } from '../../ui/DisabledReason.tsx'
import { AttentionNotice } from '../../ui/notice/AttentionNotice.tsx'
import { useDisabledReason, useGlobalRoleBlock } from '../actions/useDisabledReason.ts'
import { isYaml, sourceOf, starterComposeFile } from '../codeEditor/sourceEdits.ts'
import { CardButton } from './Card.tsx'
import { OpenFilesMenu } from './OpenFilesMenu.tsx'
import type { DeployInput } from './recognizeInput.ts'
import type { DeployForms } from './useDeployForms.ts'
import classes from './Deploy.module.css'

interface SourceCardsProps {
  readonly input: DeployInput
  readonly isImageDefault: boolean
  readonly forms: DeployForms
  readonly onGitStack: (location: GitLocation) => void
}

export function SourceCards({ input, isImageDefault, forms, onGitStack }: SourceCardsProps) {
  const clusterBlock = useDisabledReason('cluster')
  const adminBlock = useGlobalRoleBlock()
  const renderGitCards = (location: GitLocation, hasDefault: boolean) => (
    <>
      {!isYaml(location.path) && (
        <DisabledReason reason={clusterBlock}>
          <CardButton
            icon={<IconCode />}
            name="Source code"
            description="Build it and run it as an app"
            isDefault={hasDefault && clusterBlock === null}
            onClick={() => forms.openApp(location)}
          />
        </DisabledReason>
      )}
      <CardButton
        icon={<IconGitPullRequest />}
        name="Stack file in Git"
        description="Deploy the repository’s Compose file"
        isDefault={hasDefault && (isYaml(location.path) || clusterBlock !== null)}
        onClick={() => onGitStack(location)}
      />
    </>
  )
  switch (input.kind) {
    case 'empty':
    case 'search':
    case 'image': {
      const image = input.kind === 'image' ? input.image : undefined
      return (
        <>
          <div className={classes.withMenu}>
            <CardButton
              icon={<IconFileCode />}
              name="Compose file"
              description="Write one, or drop a file or folder here"
              onClick={() =>
                void forms.openStack({ name: '', source: sourceOf(starterComposeFile), isUnedited: true })
              }
            />
            <OpenFilesMenu onOpen={forms.openFiles} />
          </div>
          <Menu width="target" returnFocus={false}>
            <Menu.Target>
              <CardButton
                icon={<IconGitPullRequest />}
                name="Git repository"
                description="Source code, or a stack file in Git"
              />
            </Menu.Target>
            <Menu.Dropdown>
              <DisabledReason reason={clusterBlock}>
                <Menu.Item onClick={() => forms.openApp()}>Source code</Menu.Item>
              </DisabledReason>
              <Menu.Item onClick={() => onGitStack({ url: '', ref: '', path: '' })}>
                Stack file in Git
              </Menu.Item>
            </Menu.Dropdown>
          </Menu>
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
      return renderGitCards(input.location, true)
    case 'path':
      return (
        <>
          <DisabledReason reason={adminBlock}>
            <CardButton
              icon={<IconFileCode />}
              name="Compose file"
              description="On the computer that runs Swarmdeck"
              isDefault={adminBlock === null}
              onClick={() => forms.openFiles(input.path)}
            />
          </DisabledReason>
          {!isYaml(input.path) && renderGitCards({ url: input.path, ref: '', path: '' }, false)}
        </>
      )
    case 'invalid':
      return <AttentionNotice tone="warn" title={input.error} />
    default:
      return assertNever(input)
  }
}
