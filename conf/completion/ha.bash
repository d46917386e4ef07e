# bash completion for ha; made by: ha completion bash
_ha() {
  local word=${COMP_WORDS[COMP_CWORD]} before=${COMP_WORDS[COMP_CWORD-1]} flags= words= verb= i
  for ((i = 1; i < COMP_CWORD; i++)); do
    case ${COMP_WORDS[i]} in
      -*) ;;
      *) verb=${COMP_WORDS[i]}; break ;;
    esac
  done
  local keyed=' config +(get|set|unset) +[^ ]+ +([^ -][^ ]* +)*([^ -][^ ]*)?$'
  if [[ ${COMP_LINE:0:COMP_POINT} =~ $keyed ]]; then
    mapfile -t COMPREPLY < <(ha completion "key:${BASH_REMATCH[3]}" 2>/dev/null)
    # bash replaces only what follows "=". After a key of "set" comes no blank.
    COMPREPLY=("${COMPREPLY[@]#*=}")
    COMPREPLY=("${COMPREPLY[@]// /\\ }")
    [[ ${BASH_REMATCH[1]} != set || ${BASH_REMATCH[3]} == *=* ]] || compopt -o nospace
    return
  fi
  case $before in
    --node|--to|--impersonate|-n) verb=NODE ;;
    --service) verb=SVC ;;
    --conf|--state|--run) COMPREPLY=($(compgen -d -- "$word")); return ;;
  esac
  case $verb in
    NODE) words="$(ha completion nodes 2>/dev/null)" ;;
    SVC) words="$(ha completion services 2>/dev/null)" ;;
    '') words="alert apply array carp check clear completion config confirm-dead daemon demo dr drain drill events explain fence freeze freeze-start freeze-stop hb help history hook import init invite join key links metrics mon monitor node patch proxy relocate replay report restart run schedule simulate st start status stop switch sync takeover thaw timeline undrain unfreeze version web why witness" ;;
    status|st) flags="--conf --state --run --nodename --help --json --node --compact --check --all" words="$(ha completion services 2>/dev/null)" ;;
    monitor|mon) flags="--conf --state --run --nodename --help --node --all" words="" ;;
    hb|links) flags="--conf --state --run --nodename --help --json --node --reset" words="" ;;
    explain|why) flags="--conf --state --run --nodename --help --json --node --all" words="$(ha completion services 2>/dev/null)" ;;
    events) flags="--conf --state --run --nodename --help --json --node --follow --limit --service" words="" ;;
    history) flags="--conf --state --run --nodename --help --json --node --limit" words="$(ha completion services 2>/dev/null)" ;;
    schedule) flags="--conf --state --run --nodename --help --json --node" words="$(ha completion services 2>/dev/null)" ;;
    metrics) flags="--conf --state --run --nodename --help --node" words="" ;;
    start) flags="--conf --state --run --nodename --help --json --node --wait --no-wait --dry-run --rid --tags --subset --upto --force --yes" words="$(ha completion services 2>/dev/null)" ;;
    stop) flags="--conf --state --run --nodename --help --json --node --wait --no-wait --dry-run --why --rid --tags --subset --downto --force" words="$(ha completion services 2>/dev/null)" ;;
    restart) flags="--conf --state --run --nodename --help --json --node --wait --no-wait --dry-run --rid --tags --subset --force" words="$(ha completion services 2>/dev/null)" ;;
    switch|relocate) flags="--conf --state --run --nodename --help --json --node --wait --no-wait --dry-run --to --force --yes" words="$(ha completion services 2>/dev/null)" ;;
    run) flags="--conf --state --run --nodename --help --json --node --wait --no-wait --dry-run" words="$(ha completion services 2>/dev/null)" ;;
    sync) flags="--conf --state --run --nodename --help --json --node --wait --no-wait --dry-run --rid --force" words="nodes drp all update full resync break split quiesce resume establish swap revert recover restore verify $(ha completion services 2>/dev/null)" ;;
    dr) flags="--conf --state --run --nodename --help --json --node --wait --no-wait --dry-run --at --move --end --to --yes --svg" words="status test failover failback setup-user check-user $(ha completion services 2>/dev/null)" ;;
    takeover) flags="--conf --state --run --nodename --help --json --node --wait --no-wait --dry-run --yes" words="$(ha completion services 2>/dev/null)" ;;
    clear) flags="--conf --state --run --nodename --help --json --node --wait --no-wait --dry-run --confirm-stopped --yes" words="$(ha completion services 2>/dev/null)" ;;
    freeze) flags="--conf --state --run --nodename --help --json --node --wait --no-wait --dry-run --for --why --all --yes --settled" words="$(ha completion services 2>/dev/null)" ;;
    unfreeze|thaw) flags="--conf --state --run --nodename --help --json --node --wait --no-wait --dry-run --all" words="$(ha completion services 2>/dev/null)" ;;
    freeze-stop) flags="--conf --state --run --nodename --help --json --node --wait --no-wait --dry-run --for --why" words="$(ha completion services 2>/dev/null)" ;;
    freeze-start) flags="--conf --state --run --nodename --help --json --node --wait --no-wait --dry-run --for --why" words="$(ha completion services 2>/dev/null)" ;;
    drain) flags="--conf --state --run --nodename --help --json --node --wait --no-wait --dry-run --for --why --yes" words="$(ha completion nodes 2>/dev/null)" ;;
    undrain) flags="--conf --state --run --nodename --help --json --node --wait --no-wait --dry-run" words="$(ha completion nodes 2>/dev/null)" ;;
    patch) flags="--conf --state --run --nodename --help --json --node --wait --no-wait --dry-run --reboot --timeout --ready-timeout --yes" words="continue skip abort" ;;
    confirm-dead) flags="--conf --state --run --nodename --help --json --node --wait --no-wait --dry-run --i-have-checked" words="$(ha completion nodes 2>/dev/null)" ;;
    fence) flags="--conf --state --run --nodename --help --json --node --wait --no-wait --dry-run --yes" words="$(ha completion nodes 2>/dev/null)" ;;
    daemon) flags="--conf --state --run --nodename --help --json --node --wait --no-wait --dry-run --keep --force --yes --log-level" words="stop reload" ;;
    init) flags="--conf --state --run --nodename --help --nodes --iface --addresses --disk --bucket --yes" words="" ;;
    invite) flags="--conf --state --run --nodename --help --port --ssh --yes" words="" ;;
    join) flags="--conf --state --run --nodename --help --port --ssh" words="" ;;
    node) flags="--conf --state --run --nodename --help --json --dry-run --yes --kw --replica" words="add replace remove $(ha completion nodes 2>/dev/null) $(ha completion nodes 2>/dev/null)" ;;
    key) flags="--conf --state --run --nodename --help --json --dry-run --yes" words="change" ;;
    witness) flags="--conf --state --run --nodename --help --json --yes --dry-run --force" words="" ;;
    import) flags="--conf --state --run --nodename --help --dry-run --nodes --handover --yes" words="heartbeat keepalived opensvc pacemaker patroni" ;;
    check) flags="--conf --state --run --nodename --help --json --all --upgrade" words="" ;;
    array) flags="--conf --state --run --nodename --help --json --yes --dry-run" words="check" ;;
    proxy) flags="--conf --state --run --nodename --help" words="check import" ;;
    web) flags="--conf --state --run --nodename --help --json --role --for --yes" words="token certificate openapi" ;;
    alert) flags="--conf --state --run --nodename --help --json" words="" ;;
    timeline) flags="--conf --state --run --nodename --help --json --all" words="$(ha completion services 2>/dev/null)" ;;
    apply) flags="--conf --state --run --nodename --help --json --node --dry-run --yes --force --why" words="" ;;
    config) flags="--conf --state --run --nodename --help --json --kw --eval --impersonate --dry-run --yes --force --why --hand-back" words="create print get set unset edit validate rename remove history diff rollback $(ha completion services 2>/dev/null)" ;;
    demo) flags="--help --once --launcher" words="" ;;
    carp) flags="--conf --state --run --nodename --help --for" words="watch" ;;
    hook) flags="--conf --state --run --nodename --help --dry-run" words="hast drbd carp devd udev ip install uninstall" ;;
    report) flags="--conf --state --run --nodename --help --platform --json" words="" ;;
    completion) flags="--help" words="bash zsh fish" ;;
    help) flags="--conf --state --run --nodename --help --all" words="alert apply array carp check clear completion config confirm-dead daemon demo dr drain drill events explain fence freeze freeze-start freeze-stop hb help history hook import init invite join key links metrics mon monitor node patch proxy relocate replay report restart run schedule simulate st start status stop switch sync takeover thaw timeline undrain unfreeze version web why witness" ;;
    simulate) flags="--conf --state --run --nodename --help --json --kill --power-off --panic --pause --cut --deafen --disk-fail --arbiter-fail --fence-fail --ping-fail --stop-fail --start-fail --during --seeds --from --nodes --dense --keep-going --coverage --save" words="" ;;
    drill) flags="--conf --state --run --nodename --help --json --all --dry-run --yes --force --during --save --cut --deafen --disk-fail --pause --kill --power-off --panic" words="" ;;
    replay) flags="--conf --state --run --nodename --help --json --all --limit --service" words="" ;;
    version) flags="--conf --state --run --nodename --help --json" words="" ;;
  esac
  case $word in
    -*) COMPREPLY=($(compgen -W "$flags" -- "$word")) ;;
    *) COMPREPLY=($(compgen -W "$words" -- "$word")) ;;
  esac
}
complete -F _ha ha
