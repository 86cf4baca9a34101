#!/bin/bash
# Runs gimps-node as a Slurm job array. hunting/slurm.md in the manual explains it.
#
#   sbatch --array=1-100 --time=4:00:00 hunt.sbatch join club.txt [OPTION...]
#   sbatch --array=1-100 --time=4:00:00 hunt.sbatch work --primenet --user NAME [OPTION...]
#
#SBATCH --job-name=gimps
#SBATCH --array=1
#SBATCH --requeue
#SBATCH --signal=B:USR1@60
#SBATCH --output=job-%a.log
#SBATCH --open-mode=append

note() { echo "hunt.sbatch: $(date -u +%FT%T.%3NZ) $*" >&2; }
refuse() { note "$*"; exit 2; }

index=$SLURM_ARRAY_TASK_ID
[[ $index ]] || refuse "this is a job script: submit it with sbatch"
[[ $1 == join || $1 == work ]] || refuse "give a command after the script: join FILE, or work"
command -v gimps-node >/dev/null || refuse "gimps-node is not on the PATH of $(hostname): install it on a shared disk"
command -v scontrol >/dev/null || note "scontrol is not on the PATH of $(hostname), so this job will not outlast its time limit: add its folder to the PATH"
# For one of the jobs, $SLURM_JOB_ID would stand for the whole array.
job=${SLURM_ARRAY_JOB_ID}_$index

# Copy the arguments. A --program with {card} in it is repeated for each allotted card.
arguments=()
programs=0
cards=0
workers=$GIMPS_NODE_WORKERS
chooses_cores=$GIMPS_NODE_CORES$GIMPS_NODE_WORKERS$GIMPS_NODE_THREADS
while (($#)); do
	case $1 in
	--program=*) set -- --program "${1#*=}" "${@:2}" ;;
	--program)
		copies=1
		[[ $2 != *{card}* ]] || copies=${SLURM_GPUS_ON_NODE:-0}
		((copies > 0)) || refuse "this job has no card for --program: give sbatch --gpus-per-node"
		for ((card = 0; card < copies; card++)); do arguments+=(--program "${2//\{card\}/$card}"); done
		((programs += copies))
		shift 2 || refuse "--program needs a value"
		;;
	*)
		# Slurm hides the other jobs' cards, but in a job without any it may hide none.
		if [[ $1 =~ ^--gpu(=|$) && $1 != --gpu=false ]]; then
			cards=${SLURM_GPUS_ON_NODE:-0}
			((cards > 0)) || refuse "this job has no card for --gpu: give sbatch --gpus-per-node"
		fi
		[[ ! $1 =~ ^--(cores|workers|threads)(=|$) ]] || chooses_cores=yes
		[[ $1 != --workers ]] || workers=$2
		[[ $1 != --workers=* ]] || workers=${1#*=}
		arguments+=("$1")
		shift
		;;
	esac
done

# In a job, "all" means the allotted cores. Each card or program needs one for factoring and for checks.
((programs += cards))
if [[ ! $chooses_cores ]]; then
	spare=$((SLURM_CPUS_ON_NODE - programs))
	if ((programs == 0)); then
		arguments+=(--cores all)
	elif ((spare > 0)); then
		arguments+=(--cores "$spare")
	else
		arguments+=(--workers 0)
	fi
fi

# Slurm names AMD's cards in two variables, and OpenCL would apply the second to what the first has left.
[[ ! $ROCR_VISIBLE_DEVICES ]] || unset GPU_DEVICE_ORDINAL

# The command line overrides these variables.
export GIMPS_NODE_EXIT_WHEN_DONE=true
if [[ ${arguments[0]} == join ]]; then
	export GIMPS_NODE_JOB=$index
	# Jobs that start after the end of the range learn of it from the always-on member.
	if [[ $workers == 0 && $programs == 0 && ! $GIMPS_NODE_PROGRAM$GIMPS_NODE_GPU ]]; then
		GIMPS_NODE_EXIT_WHEN_DONE=false
		note "this is the always-on member: it stays after the range, until you run scancel $job"
	fi
else
	mkdir -p "work-$index" || exit
	export GIMPS_NODE_DIR=work-$index GIMPS_NODE_COMPUTER=job-$index
fi

# USR1 announces the time limit, and TERM a preemption or scancel. The program gets a single TERM for
# either: to `work`, USR1 would mean "pause", and a second TERM "do not wait for the save".
is_stopping=
node=
stop() {
	[[ ! $is_stopping ]] || return
	is_stopping=yes
	note "saving, because Slurm has sent $1"
	[[ ! $node ]] || kill -TERM "$node" 2>/dev/null
}
trap 'stop USR1' USR1
trap 'stop TERM' TERM

# No srun: a step that ends in the grace time of a preemption would complete the job.
note "job $job starts on $(hostname)"
gimps-node "${arguments[@]}" &
node=$!
[[ ! $is_stopping ]] || kill -TERM "$node"
wait "$node"
code=$?
[[ $is_stopping ]] || exit "$code"
while kill -0 "$node" 2>/dev/null; do wait "$node"; done

# A scancel, and the requeueing itself, send TERM to every process of the job. scontrol must outlive it.
trap '' TERM

# When many jobs stop at once, the controller may not answer them all in time.
ask_slurm() { scontrol "$@" || { sleep 3; scontrol "$@"; }; }

# Slurm never requeues a job at its time limit, and at a preemption only on some sites.
state=$(ask_slurm --oneliner show job "$job")
if [[ $state =~ JobState=(PENDING|REQUEUE) ]]; then
	exit 0
elif [[ $state =~ JobState=(COMPLETING|CANCELLED) && ! $state =~ Reason=TimeLimit|PreemptTime=[0-9] ]]; then
	note "stopped; Slurm has cancelled or requeued this job"
	exit 0
fi
note "stopped; requeueing"
# "incomplete" keeps this from undoing a scancel that has come in the meantime.
only=
[[ ($state && ! $state =~ JobState=RUNNING) || $state =~ PreemptTime=[0-9] ]] || only=incomplete
ask_slurm requeue $only "$job" || refuse "Slurm did not requeue this job: submit it again with --array=$index"
