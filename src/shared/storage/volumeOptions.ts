// Driver options of volumes. What mounts a CIFS share has the password among its options.
type Options = Readonly<Record<string, string>>

// The options of the kernel's CIFS client (smb3_fs_parameters in fs/smb/client/fs_context.c), and those that every mount takes.
const FLAGS = `ac acl atime auto autotune async bind blocksend brl case cifsacl compress defaults delete dev dfs diratime dirsync domainauto
  dynperm exec fail forcegid forcemand forcemandatorylock forceuid fsc guest handlecache hard idsfromsid ignore_signature ignorecase intr
  lease linux locallease mand mapchars mapposix mfsymlinks modefromsid modesid multichannel multiuser nativesocket _netdev perm
  persistenthandles posix posixpaths rdma relatime resilienthandles ro rootfs rw rwpidforward seal serverino setuidfromacl setuids sfu
  sharesock sign signloosely sloppy soft sparse strictatime strictsync suid sync tcpnodelay unix user_xattr witness`
const KEYS = `acdirmax acregmax actimeo addr backupgid backupuid bsize cache closetimeo context cred credentials cruid dir_mode dirmode dom
  domain echo_interval esize file_mode gid handletimeout iocharset ip max_cached_dirs max_channels max_credits min_enc_offload netbiosname
  port prefixpath rasize reparse retrans rsize sec servern snapshot source srcaddr symlink uid unc user username ver vers workgroup wsize`
const anyOf = (names: string): string => `(?:${names.split(/\s+/).join('|')})`
const PASSWORD_KEY = String.raw`\bpass(?:word|wd)?\d*=`
const KNOWN_OPTION = `(?:(?:no)?${anyOf(FLAGS)}|(?:${anyOf(KEYS)}=|${PASSWORD_KEY})[^,]*)`

/**
 * A password that was typed with a single comma continues after that comma. It is therefore taken to end only where nothing but
 * known options follow.
 * @param end a pattern for the end of the options
 */
const passwordPattern = (end: string, flags: string): RegExp =>
  new RegExp(`(${PASSWORD_KEY})(?:[^,]|,,|,(?!,))*?(?=(?:,${KNOWN_OPTION})*${end})`, flags)
const inText = passwordPattern('$', 'gi')
/** The engine repeats the options in a mount error, followed by a colon and the cause. */
const inMessage = passwordPattern(String.raw`(?:: [^:,\n]*)?$`, 'gim')
const isPassword = (key: string): boolean => /pass/i.test(key)

/** The kernel reads a doubled comma in a password as one comma. */
export const escapePassword = (password: string): string => password.replaceAll(',', ',,')

/** As the kernel takes it. @param password with its commas as they are */
export const passwordOption = (password: string): string => `password=${escapePassword(password)}`

/** Whether a password in the option `o` has a single comma, at which the kernel would cut it off. */
export const unescapedPasswordComma = (o: string): boolean =>
  (o.match(inText) ?? []).some((password) => password.replaceAll(',,', '').includes(','))

/** Masks the passwords in an error message of the engine. */
export const maskedMessage = (text: string): string => text.replace(inMessage, '$1…')

/** One option’s value with `password=` and `pass=` in it made unreadable. */
export const maskedText = (value: string, mask = '…'): string =>
  value.replace(inText, (match, name: string) => {
    // A placeholder hides nothing, so the options after it must survive even if they are unknown.
    const rest = /^(?:…|\$+\{\w+\})(,[^,].*)$/s.exec(match.slice(name.length))?.[1] ?? ''
    return `${name}${mask}${maskedText(rest, mask)}`
  })

/**
 * `password=` and `pass=` within `o`, and options that are called so themselves, made unreadable.
 * @param mask what stands in their place
 */
export const maskedOptions = (options: Options, mask = '…'): Record<string, string> =>
  Object.fromEntries(
    Object.entries(options).map(([key, value]) => [key, isPassword(key) ? mask : maskedText(value, mask)]),
  )

/** What `maskedOptions` hides, to compare it; in the order of the options’ names. */
export const passwordsIn = (options: Options): string[] =>
  Object.entries(options)
    .toSorted(([a], [b]) => (a < b ? -1 : 1))
    .flatMap(([key, value]) => (isPassword(key) ? [value] : (value.match(inText) ?? [])))
