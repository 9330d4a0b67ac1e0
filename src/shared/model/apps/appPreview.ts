// A preview is a separate app that runs one of its parent app's branches or pull requests.
import { z } from 'zod'

/** Marks an app as a preview. */
export const previewMark = z.object({
  /** The name of the parent app. */
  of: z.string().min(1),
  /** The branch name. For a pull request from a fork, this is the branch in the fork. */
  branch: z.string(),
  /** The preview is removed when the pull request closes. */
  pullRequest: z.object({ number: z.number().int(), title: z.string(), url: z.string() }).nullable(),
  /** True if the code comes from a fork. Such a preview inherits nothing from the app and is never built automatically. */
  isFork: z.boolean(),
})
export type PreviewMark = z.infer<typeof previewMark>

const names = z.array(z.string().min(1).max(200)).max(500)

/** Controls which previews are created automatically, and the settings that all previews get. */
export const previewSettings = z.object({
  /** Patterns such as `feature/*`, in which `*` matches any characters. */
  branches: z
    .array(
      z
        .string()
        .trim()
        .max(200)
        .regex(/^[\w.*/+@-]+$/, 'Enter a branch name. Use * to match any characters.'),
    )
    .max(20)
    .default([]),
  /** Creates previews for open pull requests, except those from forks. */
  pullRequests: z.boolean().default(false),
  /** The preview limit. Once the app has this many previews, no more are created automatically. */
  most: z
    .number('Enter a number.')
    .int('Enter a whole number.')
    .min(1, 'The preview limit must be at least 1.')
    .max(50, 'The preview limit must be 50 or less.')
    .default(3),
  /**
   * Environment variables to add or override in each preview. The placeholders `{name}`, `{domain}` and
   * `{branch}` are replaced with the preview's name, domain and branch.
   */
  env: z
    .record(z.string().regex(/^[^=\s\0]+$/, 'A name cannot contain spaces or “=”.'), z.string().max(10_000))
    .default({}),
  /**
   * The names of the app's variables that previews inherit. Nothing is inherited by default, because any
   * variable can hold production credentials.
   */
  shared: names.default([]),
  /**
   * Legacy fields. Variables in `sharedData` are treated as part of `shared`. Variables in `withheld` are
   * excluded from `shared`.
   */
  withheld: names.default([]),
  sharedData: names.default([]),
  /** The only secrets and networks that previews get. */
  secrets: names.default([]),
  networks: names.default([]),
  /** The pre-deploy command, which runs once before each deploy of a preview. Empty for no command. */
  before: z
    .string()
    .trim()
    .max(2000)
    .regex(/^[^\0]*$/)
    .default(''),
})
export type PreviewSettings = z.infer<typeof previewSettings>

/** Names of the resources that a preview shares with its app. */
export const previewShares = z.object({
  /** Variables that have the same value in the preview and the app. */
  variables: z.array(z.string()),
  /** The subset of `variables` that point to a database. */
  dataVariables: z.array(z.string()),
  /** Variables for which the preview has its own value. */
  ownVariables: z.array(z.string()),
  secrets: z.array(z.string()),
  buildSecrets: z.array(z.string()),
  /** Excludes Traefik's network. */
  networks: z.array(z.string()),
  volumes: z.array(z.string()),
  /** The app's pre-deploy command, if the preview runs it too. Otherwise empty. */
  before: z.string(),
  /** Resources that the app has but the preview does not. */
  lacks: z.object({
    variables: z.array(z.string()),
    secrets: z.array(z.string()),
    networks: z.array(z.string()),
    before: z.string(),
  }),
})
export type PreviewShares = z.infer<typeof previewShares>

export const pullRequest = z.object({
  number: z.number().int(),
  title: z.string(),
  /** The URL of the pull request's page. Empty if the reported address is not a web URL. */
  url: z.string(),
  by: z.string(),
  branch: z.string(),
  /** The full hash of the head commit. */
  commit: z.string(),
  /** The ref in the app's repository, such as `refs/pull/12/head`. */
  ref: z.string(),
  isFork: z.boolean(),
  isOpen: z.boolean(),
})
export type PullRequest = z.infer<typeof pullRequest>

/** The result of the most recent check for branches and pull requests that need a preview. */
export const previewReport = z.object({
  /** Errors that occurred during the check. */
  problems: z.array(z.string()),
  /** Branches that qualify for an automatic preview but do not have one. */
  missing: z.array(
    z.object({
      name: z.string(),
      branch: z.string(),
      pullRequest: z.number().int().nullable(),
      state: z.enum(['waiting', 'failed', 'removed']),
      why: z.string(),
    }),
  ),
})
export type PreviewReport = z.infer<typeof previewReport>
