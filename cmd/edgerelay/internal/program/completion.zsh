#compdef edgerelay
# Completion of edgerelay in zsh.
_edgerelay() {
    local out line name
    local -a candidates
    out=$("${words[1]}" __complete "${(@)words[2,CURRENT]}" 2>/dev/null) || return
    if [[ $out == :files ]]; then
        _files
        return
    fi
    for line in "${(@f)out}"; do
        name=${line%%$'\t'*}
        name=${name//:/\\:}
        [[ $line == *$'\t'* ]] && name+=":${line#*$'\t'}"
        [[ -n $name ]] && candidates+=("$name")
    done
    _describe edgerelay candidates
}
if [[ $funcstack[1] == _edgerelay ]]; then
    _edgerelay "$@"
else
    compdef _edgerelay edgerelay
fi
