// The latest overlay test result and the button that starts a new test.
import type { OverlayTest as Latest } from '../../../../shared/model/networkTest.ts'
import { useClusterSelect } from '../../../api/cluster.ts'
import { RelativeTime } from '../../../ui/RelativeTime.tsx'
import { StatusGlyph } from '../../../ui/StatusGlyph.tsx'
import typography from '../../../ui/typography.module.css'
import { ActionButton } from '../../actions/ActionButton.tsx'
import classes from './NetworkTest.module.css'

export function OverlayTest({ latest }: { readonly latest: Latest | null }) {
  const isDemo = useClusterSelect((state) => state.connection.demo)
  return (
    <span className={classes.overlay}>
      {latest !== null && (
        <span className={typography.note}>
          <StatusGlyph status={latest.broken.length === 0 ? 'ok' : 'bad'} size={13} />{' '}
          {latest.broken.length === 0
            ? 'Overlay works'
            : `Overlay fails in ${latest.broken.length} of ${latest.ways} directions`}
          , <RelativeTime at={latest.at} suffix="ago" />
        </span>
      )}
      <ActionButton
        size="xs"
        action={{ kind: 'cluster.testOverlay' }}
        disabledReason={isDemo ? 'Not available in the demo, because its containers are simulated' : null}
      >
        Test overlay…
      </ActionButton>
    </span>
  )
}
