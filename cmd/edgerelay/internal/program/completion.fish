# Completion of edgerelay in fish.
function __edgerelay_complete
    set -l words (commandline -opc)
    set -l out ($words[1] __complete $words[2..] (commandline -ct | string collect --allow-empty) 2>/dev/null)
    if test "$out" = :files
        __fish_complete_path (commandline -ct)
    else
        printf '%s\n' $out
    end
end
complete -c edgerelay -f -a '(__edgerelay_complete)'
