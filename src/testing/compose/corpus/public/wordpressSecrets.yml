version: "3.8"
services:
  mysql:
    image: mariadb:10.11
    command: --transaction-isolation=READ-COMMITTED --binlog-format=ROW
    environment:
      MYSQL_ROOT_PASSWORD_FILE: /run/secrets/db_root_password
      MYSQL_PASSWORD_FILE: /run/secrets/db_password
    secrets: [db_root_password, db_password]
    networks:
      private:
        aliases:
          - database
    volumes:
      - type: volume
        source: db
        target: /var/lib/mysql
    healthcheck:
      test: ["CMD", "mysqladmin", "ping", "-h", "localhost"]
      interval: 10s
      timeout: 5s
      retries: 5
    deploy:
      endpoint_mode: dnsrr
      placement:
        constraints: ["node.labels.db == true"]
  wordpress:
    image: wordpress:6-php8.2-apache
    environment:
      - WORDPRESS_DB_HOST=database:3306
      - WORDPRESS_DB_PASSWORD_FILE=/run/secrets/db_password
    secrets:
      - source: db_password
        target: db_password
        mode: 0400
    networks: [private, public]
    ports: ["80:80"]
    depends_on: [mysql]
    deploy:
      replicas: 3
      update_config: {order: start-first, failure_action: rollback, delay: 5s}
secrets:
  db_root_password:
    file: conf/password
  db_password:
    external: true
networks:
  private: {internal: true}
  public:
volumes:
  db:
    driver_opts: {type: nfs, o: "addr=10.0.0.10,nolock,soft,rw", device: ":/docker/db"}
