# From before there were versions
web:
  build: .
  ports:
    - '5000:5000'
  volumes:
    - .:/code
  links:
    - redis
  log_driver: syslog
  log_opt:
    syslog-address: tcp://logs:514
redis:
  image: redis
