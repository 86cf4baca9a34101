// The files that PRPLL writes when its user runs it with -tune.
export const TUNED = {
	transforms: " 410.0  512:8:512:202 # 76815000\n 930.0   1K:9:512:202 # 171039000\n",
	config: "\n# Found by tuning.\n   -use TAIL_KERNELS=3,PAD=256\n\n  -log 1000000\n\n#  -workers 2\n",
};
