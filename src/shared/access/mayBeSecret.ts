// Which values are kept from screens, from a page's storage and from the database: those whose name or form says that they may
// be a secret.

const names =
  /(?<!by|com)pass(?!enger|ive|through)|secret|token(?!i[sz])|credential|private|encryption|api_?key|access_?key|auth(?!ors?(?:_|$)|ority)|dsn|pwd|\bkey\b|(?:^|_)(?:key|pw|salt)(?:_|$)/i

/** What a secret's name ends with inside a value, as in `DbPassword=`, `--api-key` or `"client_secret":`. */
const ending = String.raw`(?:(?<!by|com)pass(?:word|wd|phrase|code)?\d*|pwd|secret|token|credentials?|dsn|authorization|(?:api|access|account|auth|client|encryption|license|master|private|secret|shared|signing)[-_. ]?key(?:[-_]?base)?)`
/** In quotes to their end, else to the next blank or separator. */
const written = String.raw`(?:"(?:[^"\\]|\\.)+"|"[^"\\]+\\"|'[^']+'|[^\s"',;&}\\]+)`

/** The first group stays; the rest is the secret. None may take quadratic time: whole files are searched, too. */
const forms: readonly RegExp[] = [
  // `postgres://user:password@host`, also in quotes or in a list. A number there is a port. A long name alone is a token.
  /(\b[a-z][a-z0-9+.-]{0,30}:\/\/[^\s/?#@:[\]"']*:)(?!\d+(?:[/?#,\s"']|$))[^\s"']+?(?=@[^\s@"',]*(?:[\s"',]|$))/gi,
  /(\b[a-z][a-z0-9+.-]{0,30}:\/\/)[^\s/?#@:[\]"'$]{20,}(?=@)/gi,
  // `user:password@tcp(db:3306)/shop` (Go), `thin:user/password@//db` (Oracle), `user:password@mail:587`
  /((?:^|[\s"'=])[^\s:@/"'=]+:)[^\s@"']+(?=@(?:tcp|unix)?\()/gi,
  /(\bthin:[^\s:@/]+\/)[^\s@]+(?=@)/gi,
  /^((?!mailto:|sips?:|xmpp:|acct:)[^\s:@/]+:)[^\s/@]+(?=@(?!sha\d+:)[\w.-]+(?::\d+)?(?:[/?]|$))/gi,
  // `Password=…;`, `?password=…`, `"password": "…"`, `--password=…`, `--password …`, `PASSWORD '…'`
  new RegExp(String.raw`(${ending}\\?["']?\s*[=:]\s*\\?)${written}`, 'gi'),
  new RegExp(String.raw`((?:^|[\s"'])--?[\w-]*${ending}["']?(?:\s+|,\s*))(?!["']?-)${written}`, 'gi'),
  /(\b(?:password|identified by)\s+)'[^']+'/gi,
  /([?&;](?:key|sig|signature|x-amz-signature)=)[^\s"'&;]+/gi,
  // `Authorization: Basic …`, a registry's login in JSON, and the hashes of htpasswd
  /(\b(?:basic|bearer)\s+)[\w+/.~-]{12,}=*/gi,
  /("auth"\s*:\s*)"[A-Za-z0-9+/=]{8,}"/g,
  /(:)(?:\{SHA\}|\$\$?(?:apr1|2[aby]|5|6|y|argon2\w*)\$)[^\s"',]+/g,
  // Keys and tokens that say what they are
  /(-----BEGIN [A-Z ]{0,30}PRIVATE KEY(?: BLOCK)?-----)[^]*?(?:(?=-----END)|$)/g,
  /()\b(?:gh[opsu]_|github_pat_|glpat-|xox[abprs]-|sk_live_|SWMTKN-|SWMKEY-)[\w-]{10,}/g,
  /()\beyJ[\w-]{10,}\.eyJ[\w.-]+/g,
]

const isSwitch = (value: string): boolean => /^(?:true|false|yes|no|on|off|null|none)?$/i.test(value)
/** What else stands where a secret would, and is none: a variable, or the path of the file that holds it. */
const isElsewhere =
  /^(?:\$\$?(?:[{(].*|[A-Z_][A-Z0-9_]*)|\.{0,2}\/(?:app|certs?|config|data|etc|home|mnt|opt|run|secrets?|srv|tmp|usr|var)\/.*)$/s

/** A text with the secrets in it hidden, as a command line is shown. */
export const withoutSecretParts = (text: string, mask = '••••••'): string =>
  forms.reduce(
    (rest, form) =>
      rest.replace(form, (whole, begin: string) => {
        const secret = whole.slice(begin.length).replace(/^(["'])(.*)\1$/s, '$2')
        return isSwitch(secret) || isElsewhere.test(secret) ? whole : `${begin}${mask}`
      }),
    text,
  )

/** @param value left out where only the name is known */
export const mayBeSecret = (name: string, value?: string): boolean =>
  (names.test(name) && !/_FILE$/i.test(name) && (value === undefined || !isSwitch(value))) ||
  (value !== undefined && holdsSecret(value))

function holdsSecret(value: string): boolean {
  if (withoutSecretParts(value, '') !== value) return true
  // `user:password`, a key, or a cloud's JSON file, in base64
  if (value.length % 4 !== 0 || !/^[A-Za-z0-9+/]{8,}={0,2}$/.test(value)) return false
  const decoded = atob(value)
  return /^[\x21-\x7e]+:[\x21-\x7e]+$/.test(decoded) || withoutSecretParts(decoded, '') !== decoded
}
