# Completion of edgerelay in bash.
_edgerelay() {
    local out line word last= typed=()
    COMPREPLY=()

    # Bash splits a name such as repo:push at its colon, and replaces only the part after it.
    for word in "${COMP_WORDS[@]:0:COMP_CWORD+1}"; do
        if [[ $word == :* || $last == *: ]]; then
            last+=$word
            typed[${#typed[@]}-1]=$last
        else
            last=$word
            typed+=("$word")
        fi
    done

    out=$("${COMP_WORDS[0]}" __complete "${typed[@]:1}" 2>/dev/null) || return
    if [[ $out == :files ]]; then
        compopt -o filenames 2>/dev/null
        while IFS= read -r line; do COMPREPLY+=("$line"); done < <(compgen -f -- "${COMP_WORDS[COMP_CWORD]}")
    elif [[ -n $out ]]; then
        while IFS= read -r line; do COMPREPLY+=("${line%%$'\t'*}"); done <<<"$out"
        if [[ $last == *:* && $COMP_WORDBREAKS == *:* ]]; then
            COMPREPLY=("${COMPREPLY[@]#"${last%:*}:"}")
        fi
    fi
}
complete -F _edgerelay edgerelay
