#!/bin/bash
# The health check of the Docker image and of docker-compose.yml: asks the container's command for
# /healthz. It uses bash, because Node can take seconds to start on a busy machine.
# Usage: healthcheck.sh [PID]
set -eu
# One argument per line, since a value may contain spaces. The dot keeps the last line break.
command=$(tr '\0' '\n' <"/proc/${1:-1}/cmdline" && echo .)
end=$'[ \n]'

# Options may come before the command. A word after one is its value, as in --name work, unless the option is a flag.
flag='all|addresses|csv|exit-when-done|json|mine|network|pause-on-battery|primenet|watch|no-[a-z-]+'
option=$'--([a-zA-Z-]+(=[^\n]*|\n-?([^-\n][^\n]*)?)|'"$flag"$')\n'

# These commands have no HTTP server, and count as healthy while they run.
without_http="gimps-node$end($option)*(work|dht|judge|test|factor|certify|verify|bench|torture|known|status|results|backup|restore)$end"
class="gimps-node$end($option)*class$end"
join="$end--join($end|=)"
if [[ $command =~ $without_http || ($command =~ $class && $command =~ $join) ]]; then exit 0; fi

http_option="$end--http($end|=)([0-9]+)"
if [[ $command =~ $http_option ]]; then port=${BASH_REMATCH[2]}; else port=$GIMPS_NODE_HTTP; fi

exec 3<>"/dev/tcp/127.0.0.1/$port"
printf 'GET /healthz HTTP/1.0\r\nHost: 127.0.0.1\r\n\r\n' >&3
read -r _ status _ <&3
[ "$status" = 200 ]
