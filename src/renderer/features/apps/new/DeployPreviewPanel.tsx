// Lists the steps that Swarmdeck will take to create the app, based on the current cluster state. The page
// shows the warnings next to its Create button, because this panel may be below the fold.
import type { AppErrorData } from '#shared/errors.ts'
import type { ActionPreview } from '#shared/state/operation.ts'
import { ConsequenceList, splitConsequences } from '#ui/dialog/ConsequenceList.tsx'
import { Details } from '#ui/dialog/Details.tsx'
import { ErrorNotice } from '#ui/notice/ErrorNotice.tsx'
import { hexagonPath } from '#ui/chart/hexagon.ts'
import { LoadingRows } from '#ui/page/LoadingRows.tsx'
import { Panel } from '#ui/page/Panel.tsx'
import classes from './NewApp.module.css'

export interface DeployPreviewPanelProps {
  /** True once the form has enough valid input to request a preview. */
  readonly isKnown: boolean
  readonly preview: ActionPreview | null
  readonly error: AppErrorData | null
}

export function DeployPreviewPanel({ isKnown, preview, error }: DeployPreviewPanelProps) {
  const steps = splitConsequences(preview?.consequences ?? []).notes
  return (
    <Panel title="What will happen">
      {error !== null ? (
        <ErrorNotice error={error} />
      ) : !isKnown && preview === null ? (
        <p className={classes.faint}>Enter a repository to preview the deploy steps.</p>
      ) : preview === null ? (
        <LoadingRows label="Planning the deploy" rows={3} />
      ) : (
        <ol className={classes.steps} aria-label="What will happen">
          {steps.map(({ text }, index) => (
            <li key={text}>
              <svg width="22" height="24" viewBox="0 0 22 24" aria-hidden="true">
                <path d={hexagonPath(11, 12, 10.4)} />
                <text x="11" y="16" textAnchor="middle">
                  {index + 1}
                </text>
              </svg>
              <span>{text.replace(/\.$/, '')}</span>
            </li>
          ))}
        </ol>
      )}
      {preview !== null && error === null && (
        <div className={classes.stepDetails}>
          <Details>
            <ConsequenceList label="Effects" items={steps.filter(({ detail }) => detail !== '')} />
            <p className={classes.faint}>If you remove the app later, its data will be kept.</p>
          </Details>
        </div>
      )}
    </Panel>
  )
}
