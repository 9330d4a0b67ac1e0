// Detects values whose name or format suggests a secret. They are kept off the screen, out of browser storage
// and out of the database.

const names =
  /(?<!by|com)pass(?!enger|ive|through)|secret|token(?!i[sz])|credential|private|encryption|api_?key|access_?key|auth(?!ors?(?:_|$)|ority)|dsn|pwd|\bkey\b|(?:^|_)(?:key|pw|salt)(?:_|$)/i

/** The end of a secret's name inside a value, as in `DbPassword=`, `--api-key` or `"client_secret":`. */
const ending = String.raw`(?:(?<!by|com)pass(?:word|wd|phrase|code)?\d*|pwd|secret|token|credentials?|dsn|authorization|(?:api|access|account|auth|client|encryption|license|master|private|secret|shared|signing)[-_. ]?key(?:[-_]?base)?)`
/** A quoted string, or everything up to the next space or separator. */
const written = String.raw`(?:"(?:[^"\\]|\\.)+"|"[^"\\]+\\"|'[^']+'|[^\s"',;&}\\]+)`

/**
 * The first group is preserved, and the rest of the match is the secret. These patterns also run on whole
 * files, so they must not take quadratic time.
 */
const forms: readonly RegExp[] = [
  // `postgres://user:password@host`, also quoted or in a list. A number after the colon is a port. A long user
  // name without a password is a token.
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
  // `Authorization: Basic …`, registry credentials in JSON, and htpasswd hashes
  /(\b(?:basic|bearer)\s+)[\w+/.~-]{12,}=*/gi,
  /("auth"\s*:\s*)"[A-Za-z0-9+/=]{8,}"/g,
  /(:)(?:\{SHA\}|\$\$?(?:apr1|2[aby]|5|6|y|argon2\w*)\$)[^\s"',]+/g,
  // Keys and tokens with a well-known prefix
  /(-----BEGIN [A-Z ]{0,30}PRIVATE KEY(?: BLOCK)?-----)[^]*?(?:(?=-----END)|$)/g,
  /()\b(?:gh[opsu]_|github_pat_|glpat-|xox[abprs]-|sk_live_|SWMTKN-|SWMKEY-)[\w-]{10,}/g,
  /()\beyJ[\w-]{10,}\.eyJ[\w.-]+/g,
]

const isSwitch = (value: string): boolean => /^(?:true|false|yes|no|on|off|null|none)?$/i.test(value)
/** A variable or file path that only points to a secret. */
const isElsewhere =
  /^(?:\$\$?(?:[{(].*|[A-Z_][A-Z0-9_]*)|\.{0,2}\/(?:app|certs?|config|data|etc|home|mnt|opt|run|secrets?|srv|tmp|usr|var)\/.*)$/s

/** Masks only the secrets within a text, such as a command line. */
export const withoutSecretParts = (text: string, mask = '••••••'): string =>
  forms.reduce(
    (rest, form) =>
      rest.replace(form, (whole, begin: string) => {
        const secret = whole.slice(begin.length).replace(/^(["'])(.*)\1$/s, '$2')
        return isSwitch(secret) || isElsewhere.test(secret) ? whole : `${begin}${mask}`
      }),
    text,
  )

/** @param value omit if only the name is known */
export const mayBeSecret = (name: string, value?: string): boolean =>
  (names.test(name) && !/_FILE$/i.test(name) && (value === undefined || !isSwitch(value))) ||
  (value !== undefined && holdsSecret(value))

function holdsSecret(value: string): boolean {
  if (withoutSecretParts(value, '') !== value) return true
  // Base64-encoded `user:password`, keys and cloud credential files
  if (value.length % 4 !== 0 || !/^[A-Za-z0-9+/]{8,}={0,2}$/.test(value)) return false
  const decoded = atob(value)
  return /^[\x21-\x7e]+:[\x21-\x7e]+$/.test(decoded) || withoutSecretParts(decoded, '') !== decoded
}
