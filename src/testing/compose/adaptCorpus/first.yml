# The version 1 format has no version or services key
spellcheck:
  image: spellcheck
web:
  log_driver: syslog
  log_opt:
    syslog-address: tcp://logs:514
  links:
    - spellcheck
  build: .
  volumes:
    - .:/srv/editor
  ports:
    - '7950:7000'
