// Folds the certificates and Raft settings. They stay mounted, so that a warning or the palette can unfold them.
import { useCallback, useRef } from 'react'
import { useOpenLink } from '#ui/navigation/useOpenLink.ts'
import { CertificatesPanel } from './CertificatesPanel.tsx'
import classes from './Cluster.module.css'
import { RaftPanel, type RaftPanelProps } from './RaftPanel.tsx'

export function AdvancedSection(props: RaftPanelProps) {
  const ref = useRef<HTMLDetailsElement>(null)
  const open = useCallback(() => ref.current?.setAttribute('open', ''), [])
  useOpenLink({
    advanced: () => {
      open()
      // The frame first scrolls a new page to the top.
      requestAnimationFrame(() => ref.current?.scrollIntoView())
    },
  })
  return (
    <details ref={ref} className={classes.advanced}>
      <summary>Advanced</summary>
      <div className={classes.columns}>
        <CertificatesPanel {...props} onAttention={open} />
        <RaftPanel {...props} />
      </div>
    </details>
  )
}
