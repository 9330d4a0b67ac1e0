// Actions on app previews. A preview is itself an app, so `app.remove` removes it.
import { z } from 'zod'
import { previewSettings } from '../model/apps/appPreview.ts'
import { appName, maskValues } from './apps.ts'
import { describeAction, labelsFor } from './describeAction.ts'

const onService = labelsFor('service')

/**
 * Deploys a branch or pull request as a separate app. If the preview already exists, it is updated to the
 * latest commit and settings.
 */
export const createPreview = describeAction(
  z.object({
    kind: z.literal('app.preview'),
    app: appName,
    /** Set either `branch` or `pullRequest`. */
    branch: z.string().trim().min(1).max(300).optional(),
    pullRequest: z.number().int().min(1).optional(),
    /** The commit that the user reviewed. The action is rejected if a newer commit has been pushed since. */
    commit: z
      .string()
      .regex(/^[0-9a-f]{7,40}$/)
      .optional(),
    /**
     * True if the preview is created automatically. Automatic previews are not allowed for pull requests from
     * forks.
     */
    automatic: z.boolean().default(false),
  }),
  {
    verb: () => 'Preview a branch of',
    labels: ({ app, branch, pullRequest }) => {
      const origin = branch ?? `#${pullRequest}`
      return onService(app, `Deploying ${origin} as a preview of ${app}`, `preview ${origin}`)
    },
    commands: () => [],
  },
)

/** Replaces all preview settings. Omitted fields are reset to their defaults. Running previews are not affected. */
export const changePreviews = describeAction(
  z.object({ kind: z.literal('app.previews'), app: appName, ...previewSettings.shape }),
  {
    isRollout: true,
    verb: () => 'Change preview settings for',
    labels: ({ app }) =>
      onService(app, `Changing preview settings for ${app}`, 'change the preview settings'),
    commands: () => [],
    withoutSecrets: (action) => ({ ...action, env: maskValues(action.env) }),
  },
)

export const previewDescriptions = [createPreview, changePreviews] as const
