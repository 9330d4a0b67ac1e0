// Stack templates as shown on the Deploy page, and the values that the user enters to deploy a template.
import { z } from 'zod'
import { domainName } from './proxy.ts'

/** The categories of the built-in templates, in display order. Catalogs have their own. */
export const TEMPLATE_CATEGORIES = [
  'Websites',
  'Files and photos',
  'Media',
  'Productivity',
  'Development',
  'Monitoring',
  'Network',
] as const

/** An input that a template needs from the user. */
export const templateField = z.object({
  /** The name of the variable or secret that receives the value. */
  name: z.string(),
  label: z.string(),
  description: z.string().default(''),
  of: z.enum(['text', 'password', 'port', 'domain', 'choice']).default('text'),
  /** The default value. Passwords have none, because they are generated. */
  value: z.string().default(''),
  choices: z.array(z.object({ value: z.string(), label: z.string() })).default([]),
  required: z.boolean().default(true),
  minLength: z.number().int().optional(),
})
export type TemplateField = z.infer<typeof templateField>

export const checkMinLength = ({ minLength = 0 }: TemplateField, value: string): string | null =>
  value !== '' && value.length < minLength ? `Enter at least ${minLength} characters.` : null

/** Who can access the app right after it is deployed, and what the user should do first. */
export const firstVisit = z.object({
  /**
   * - `login`: the app requires a password that only the owner can set, usually in the template form.
   * - `firstVisitor`: the first visitor creates the admin account.
   * - `defaultLogin`: the app has a publicly known password.
   * - `open`: anyone can use the app or register.
   * - `website`: the app serves only public pages, so there is nothing to secure.
   * - `none`: the app publishes nothing.
   * - `unknown`: the template comes from an external catalog, so Swarmdeck has not checked it.
   */
  access: z.enum(['login', 'firstVisitor', 'defaultLogin', 'open', 'website', 'none', 'unknown']),
  note: z.string().min(1),
})
export type FirstVisit = z.infer<typeof firstVisit>

export const UNCHECKED_FIRST_VISIT: FirstVisit = {
  access: 'unknown',
  note: 'Swarmdeck has not checked this template. Open the app right after deploying, and make sure that it requires a password that only you know.',
}

/** Tells the user how to access a stack that was just deployed from a template. */
export const stackFirstVisit = firstVisit.extend({
  urls: z.array(z.string()),
})
export type StackFirstVisit = z.infer<typeof stackFirstVisit>

export const templateEntry = z.object({
  /** The catalog's URL. Empty for built-in templates. */
  catalogue: z.string(),
  /** Unique within the catalog. */
  id: z.string(),
  name: z.string(),
  sentence: z.string(),
  category: z.string(),
  version: z.string(),
  /** The required memory, such as `1 GiB`. Empty if unknown or not applicable. */
  memory: z.string(),
  /** The disk space that the data needs. */
  storageBytes: z.number().optional(),
  /**
   * The settings for exposing the app's web UI. If the user enters no domain, Swarmdeck suggests publishing
   * `port`. Null if the app has no web UI, or if the stack files already expose the UI.
   */
  site: z.object({ port: z.number().int(), domain: z.enum(['needed', 'optional']) }).nullable(),
  /** Which kind of node may store the stack's data. Null if the stack stores no data. */
  place: z.enum(['any', 'manager']).nullable(),
  fields: z.array(templateField),
  firstVisit,
  /** A form value that opens the app to anyone. The form then shows `note` instead of `firstVisit`. */
  openChoice: z.object({ field: z.string(), value: z.string(), note: z.string() }).optional(),
  /** The objects that the template creates. Null if the template's files are loaded on demand. */
  creates: z
    .object({ services: z.array(z.string()), volumes: z.number().int(), secrets: z.number().int() })
    .nullable(),
})
export type TemplateEntry = z.infer<typeof templateEntry>

export const templateAnswers = z.object({
  /** The hostname of the node that will store the stack's data. Empty if the stack has no data. */
  node: z.string().max(255),
  domain: domainName,
  /** The port to publish on every node. Null if the stack is reachable only through its domain. */
  port: z.number().int().min(1).max(65_535).nullable(),
  /** Keyed by field name. */
  values: z.record(z.string(), z.string().max(10_000)),
})
export type TemplateAnswers = z.infer<typeof templateAnswers>

/** A catalog of templates in a Git repository. */
export const catalogSource = z.object({
  url: z.string().trim().min(1, 'Enter the repository URL.').max(4096),
  ref: z.string().trim().max(300).default(''),
  /** A folder or file in the repository. Empty for the root. */
  path: z.string().trim().max(4096).default(''),
})
export type CatalogSource = z.infer<typeof catalogSource>

export const catalog = catalogSource.extend({
  readAt: z.iso.datetime(),
  templates: z.number().int(),
  /** Entries that cannot be used, and why. */
  leftOut: z.array(z.object({ id: z.string(), reason: z.string() })),
  /** Why the last refresh failed. Null if it succeeded. */
  error: z.string().nullable(),
})
export type Catalog = z.infer<typeof catalog>
