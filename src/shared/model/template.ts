// A template of a stack, as the page Templates shows it, and what a user answers to it.
import { z } from 'zod'
import { domainName } from './proxy.ts'

/** One thing that cannot be guessed. */
export const templateField = z.object({
  /** Of the variable or secret that gets the answer. */
  name: z.string(),
  label: z.string(),
  /** May be empty. */
  description: z.string().default(''),
  of: z.enum(['text', 'password', 'port', 'domain', 'choice']).default('text'),
  /** What the template proposes; of a password none: one is generated. */
  value: z.string().default(''),
  choices: z.array(z.object({ value: z.string(), label: z.string() })).default([]),
  /** False: may stay empty. */
  required: z.boolean().default(true),
})
export type TemplateField = z.infer<typeof templateField>

/** Who can get in right after the deploy, and what to do first. */
export const firstVisit = z.object({
  /**
   * `login`: needs a password from the form. `firstVisitor`: the first visitor creates the admin. `defaultLogin`: has a
   * publicly known password. `open`: anyone can use it or register. `none`: publishes nothing. `unknown`: from a catalog.
   */
  access: z.enum(['login', 'firstVisitor', 'defaultLogin', 'open', 'none', 'unknown']),
  note: z.string().min(1),
})
export type FirstVisit = z.infer<typeof firstVisit>

export const UNCHECKED_FIRST_VISIT: FirstVisit = {
  access: 'unknown',
  note: 'Swarmdeck has not checked this template. Open it right after the deploy, and make sure that it asks for a password that only you know.',
}

/** The first-visit note of a deployed stack. */
export const stackFirstVisit = firstVisit.extend({
  urls: z.array(z.string()),
})
export type StackFirstVisit = z.infer<typeof stackFirstVisit>

export const templateEntry = z.object({
  /** Address of the catalogue; empty: Swarmdeck's own. */
  catalogue: z.string(),
  /** Within its catalogue. */
  id: z.string(),
  name: z.string(),
  sentence: z.string(),
  category: z.string(),
  version: z.string(),
  /** What the program needs, as in `1 GiB`; empty: not known, or none. */
  memory: z.string(),
  storage: z.string(),
  /** Where its page is reached: the port that is proposed without a domain. Null: it has no page, or its files say where. */
  site: z.object({ port: z.number().int(), domain: z.enum(['needed', 'optional']) }).nullable(),
  /** Which nodes can keep its data; null: it has none. */
  place: z.enum(['any', 'manager']).nullable(),
  fields: z.array(templateField),
  firstVisit,
  /** What its files hold; null: they are read when it is used. */
  creates: z
    .object({ services: z.array(z.string()), volumes: z.number().int(), secrets: z.number().int() })
    .nullable(),
})
export type TemplateEntry = z.infer<typeof templateEntry>

export const templateAnswers = z.object({
  /** Host name of the node that its data lies on; empty: it has none. */
  node: z.string().max(255),
  domain: domainName,
  /** Published on every node; null: reached by its domain only. */
  port: z.number().int().min(1).max(65_535).nullable(),
  /** By the names of the fields. */
  values: z.record(z.string(), z.string().max(10_000)),
})
export type TemplateAnswers = z.infer<typeof templateAnswers>

/** A catalogue of templates in a Git repository. */
export const catalogueSource = z.object({
  url: z.string().trim().min(1, 'Enter the repository’s address.').max(4096),
  ref: z.string().trim().max(300).default(''),
  /** A folder or file in it; empty: its root. */
  path: z.string().trim().max(4096).default(''),
})
export type CatalogueSource = z.infer<typeof catalogueSource>

export const catalogue = catalogueSource.extend({
  readAt: z.iso.datetime(),
  templates: z.number().int(),
  /** Entries that cannot be used, and why. */
  leftOut: z.array(z.object({ id: z.string(), reason: z.string() })),
  /** Why it could not be read again; null: it could. */
  error: z.string().nullable(),
})
export type Catalogue = z.infer<typeof catalogue>
