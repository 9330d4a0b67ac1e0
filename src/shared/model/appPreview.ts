// A preview: a branch or pull request of an app that runs as an app of its own.
import { z } from 'zod'

/** What makes an app a preview. */
export const previewMark = z.object({
  /** Name of the app that it is a preview of. */
  of: z.string().min(1),
  /** Of a fork: its name there. */
  branch: z.string(),
  /** The preview goes when it closes. */
  pullRequest: z.object({ number: z.number().int(), title: z.string(), url: z.string() }).nullable(),
  /** Its code comes from another repository: it inherits nothing, and is never built by itself. */
  isFork: z.boolean(),
})
export type PreviewMark = z.infer<typeof previewMark>

const names = z.array(z.string().min(1).max(200)).max(500)

/** Which previews of an app are made by themselves, and what all of them get. */
export const previewSettings = z.object({
  /** `*` stands for any characters, as in `feature/*`. */
  branches: z
    .array(
      z
        .string()
        .trim()
        .max(200)
        .regex(/^[\w.*/+@-]+$/, 'A pattern is a branch name in which * stands for any characters.'),
    )
    .max(20)
    .default([]),
  /** Open pull requests, but not those from forks. */
  pullRequests: z.boolean().default(false),
  /** None is made by itself while the app has so many. */
  most: z
    .number('Enter a number.')
    .int('Enter a whole number.')
    .min(1, 'Allow at least 1.')
    .max(50, 'Allow at most 50.')
    .default(3),
  /** Variables that replace the app's or come on top. `{name}`, `{domain}` and `{branch}` in a value are those of the preview. */
  env: z
    .record(z.string().regex(/^[^=\s\0]+$/, 'A name holds no spaces and no =.'), z.string().max(10_000))
    .default({}),
  /** The app's variables that previews get. Sharing is opt-in, because any variable can hold production credentials. */
  shared: names.default([]),
  /** Released fields: `sharedData` adds to `shared`, and `withheld` takes away from it. */
  withheld: names.default([]),
  sharedData: names.default([]),
  /** Previews get these secrets and networks, and no others. */
  secrets: names.default([]),
  networks: names.default([]),
  /** Runs once before each version of a preview; empty: none. */
  before: z
    .string()
    .trim()
    .max(2000)
    .regex(/^[^\0]*$/)
    .default(''),
})
export type PreviewSettings = z.infer<typeof previewSettings>

/** What a preview has in common with its app, by name. */
export const previewShares = z.object({
  /** With the same value. */
  variables: z.array(z.string()),
  /** Those among them that lead to a database. */
  dataVariables: z.array(z.string()),
  /** With a value of its own. */
  ownVariables: z.array(z.string()),
  secrets: z.array(z.string()),
  buildSecrets: z.array(z.string()),
  /** Without the one by which Traefik reaches both. */
  networks: z.array(z.string()),
  volumes: z.array(z.string()),
  /** The command that both run before a new version; empty: none. */
  before: z.string(),
  /** What only the app has. */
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
  /** Of its page; empty where it is no web address. */
  url: z.string(),
  by: z.string(),
  branch: z.string(),
  /** Its newest, in full. */
  commit: z.string(),
  /** Where the repository has its commits, as in `refs/pull/12/head`. */
  ref: z.string(),
  isFork: z.boolean(),
  isOpen: z.boolean(),
})
export type PullRequest = z.infer<typeof pullRequest>

/** What the last look at an app's repository found for its previews. */
export const previewReport = z.object({
  /** Why something could not be read or done; empty where all is well. */
  problems: z.array(z.string()),
  /** Branches that should have a preview and have none. */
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
