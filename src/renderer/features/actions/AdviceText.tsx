import { Stack, Text } from '@mantine/core'
import type { Advice } from '#shared/state/operation.ts'
import { CopyButton } from '#ui/CopyButton.tsx'
import { Fixes } from '#ui/notice/Fixes.tsx'
import classes from '#ui/CommandLine.module.css'

export function AdviceText({ text, yaml, offer }: Advice) {
  return (
    <Stack gap={4} miw={0}>
      <Text size="sm" c="dimmed">
        {text}
      </Text>
      {yaml !== undefined && (
        <div className={classes.line} role="group" aria-label="Lines for the stack file">
          <pre className={classes.text} tabIndex={0}>
            {yaml}
          </pre>
          <CopyButton text={yaml} label="Copy YAML" />
        </div>
      )}
      {offer && <Fixes fixes={[{ kind: 'action', label: `${offer.label}…`, action: offer.action }]} />}
    </Stack>
  )
}
