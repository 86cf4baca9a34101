// An OpenCL library that passes all calls on to the real one, except for the troubles that its variables ask for.
//
//   STUB_CARDS    cards that can only be listed, as NAME,PLATFORM,PCI BUS,HAS DOUBLES, separated by spaces. Built-in is
//                 integrated, and a name with gfx is AMD's. Platform 2 is Rusticl
//   STUB_FAULT    at once: closed, full, compiler, abort-on-load, wrong, no-doubles, doubles-compiler, doubles-wrong,
//                 and AMD's error -6 in the list or in the queue. Later: vanish, hang, crash, or a flipped bit in the
//                 residue, tables, mailboxes or matrix
//   STUB_AT       the number of a later fault's call of squarings or of a multiplication. A self-test makes 5
//   STUB_REPEAT   the fault returns in every call after a squarer's self-test
#include <dlfcn.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>

// All parameters are integers or pointers, and none of these functions has more than nine.
typedef long Function(long, long, long, long, long, long, long, long, long);
#define PARAMETERS long a, long b, long c, long d, long e, long f, long g, long h, long i
#define REAL(name) ((Function *)dlsym(dlopen(REAL_LIBRARY, RTLD_NOW), #name))
#define PASS(name) static Function *real; if (!real) real = REAL(name); return real(a, b, c, d, e, f, g, h, i)
#define UNCHANGED(name) long name(PARAMETERS) { PASS(name); }

UNCHANGED(clGetProgramBuildInfo)
UNCHANGED(clEnqueueWriteBuffer)
UNCHANGED(clEnqueueReadBuffer)
UNCHANGED(clEnqueueMarker)
UNCHANGED(clFlush)
UNCHANGED(clBuildProgram)
UNCHANGED(clReleaseEvent)
UNCHANGED(clReleaseMemObject)
UNCHANGED(clReleaseKernel)
UNCHANGED(clReleaseProgram)

static int is(const char *fault) { return getenv("STUB_FAULT") && !strcmp(getenv("STUB_FAULT"), fault); }

static struct { char name[32]; int platform, bus, has_doubles; } cards[8];
static int card_count, is_hung, uses_doubles;
static long begin_kernel, end_kernel, tables, matrix, residue, mailboxes, calls, calls_of_squarer;

__attribute__((constructor)) static void start(void) {
	if (is("abort-on-load")) abort();
	const char *text = getenv("STUB_CARDS");
	for (int used; text; text += used, card_count++) {
		typeof(cards[0]) *card = &cards[card_count];
		if (sscanf(text, " %31[^,],%d,%d,%d%n", card->name, &card->platform, &card->bus, &card->has_doubles, &used) < 4) break;
	}
}

long clGetPlatformIDs(PARAMETERS) {
	if (card_count == 0) { PASS(clGetPlatformIDs); }
	((long *)b)[0] = 1;
	((long *)b)[1] = 2;
	*(int *)c = 2;
	return 0;
}

long clGetPlatformInfo(PARAMETERS) {
	if (card_count == 0) { PASS(clGetPlatformInfo); }
	strcpy((char *)d, a == 2 ? "rusticl" : "Stub");
	return 0;
}

long clGetDeviceIDs(PARAMETERS) {
	if (is("list")) return -6;
	if (card_count == 0) { PASS(clGetDeviceIDs); }
	for (int n = 0; n < card_count; n++) if (cards[n].platform == a) ((long *)d)[(*(int *)e)++] = n + 1;
	return 0;
}

long clGetDeviceInfo(PARAMETERS) {
	int what = b, *numbers = (int *)d;
	// Only a real card is expected to answer in time.
	if (what == 0x1000 && (card_count > 0 || is("hang"))) return *numbers = 4, 0;
	if (what == 0x1032 && is("no-doubles")) return -30;
	if (card_count == 0) { PASS(clGetDeviceInfo); }
	int is_amd = !!strstr(cards[a - 1].name, "gfx");
	if (what == 0x1002) *numbers = 60;
	if (what == 0x1004) *numbers = 1024;
	if (what == 0x101f) *(long *)d = 16L << 30;
	if (what == 0x1023) *numbers = is_amd ? 32768 : 65536;
	if (what == 0x1035) *numbers = !strcmp(cards[a - 1].name, "Built-in");
	if (what == 0x4038) strcpy((char *)d, "Radeon");
	if (what == 0x102b) strcpy((char *)d, cards[a - 1].name);
	if (what == 0x102d) sprintf((char *)d, "%d.0", cards[a - 1].platform);
	if (what == 0x1030) strcpy((char *)d, is_amd ? "cl_khr_pci_bus_info cl_amd_device_attribute_query" : "cl_khr_pci_bus_info");
	if (what == 0x1032) *numbers = cards[a - 1].has_doubles;
	if (what == 0x410f) numbers[1] = cards[a - 1].bus;
	return 0;
}

long clCreateContext(PARAMETERS) {
	if (is("closed") || card_count > 0) return *(int *)f = -2, 0;
	PASS(clCreateContext);
}

long clCreateCommandQueue(PARAMETERS) {
	if (is("queue")) return *(int *)d = -6, 0;
	PASS(clCreateCommandQueue);
}

long clCreateBuffer(PARAMETERS) {
	if (is("full") && c > 250000) return *(int *)e = -4, 0;
	PASS(clCreateBuffer);
}

long clCreateProgramWithSource(PARAMETERS) {
	uses_doubles = !!strstr(*(char **)c, "cl_khr_fp64");
	int refuses_doubles = is("no-doubles") || is("doubles-compiler");
	if (is("compiler") || (refuses_doubles && uses_doubles)) memcpy(*(char **)c, "#error no\n//", 12);
	PASS(clCreateProgramWithSource);
}

long clCreateKernel(PARAMETERS) {
	long kernel = REAL(clCreateKernel)(a, b, c, 0, 0, 0, 0, 0, 0);
	if (!strcmp((char *)b, "columns_begin")) begin_kernel = kernel, calls_of_squarer = 0;
	if (!strcmp((char *)b, "columns_end")) end_kernel = kernel;
	return kernel;
}

long clSetKernelArg(PARAMETERS) {
	long *roles[] = { &tables, &matrix, &mailboxes, NULL, &residue };
	if (a == end_kernel && (int)b < 5 && roles[(int)b] && (!*roles[(int)b] || calls_of_squarer <= 1)) *roles[(int)b] = *(long *)d;
	PASS(clSetKernelArg);
}

static void flip(long queue, long buffer, long offset, char bit) {
	char byte;
	REAL(clEnqueueReadBuffer)(queue, buffer, 1, offset, 1, (long)&byte, 0, 0, 0);
	byte ^= bit;
	REAL(clEnqueueWriteBuffer)(queue, buffer, 1, offset, 1, (long)&byte, 0, 0, 0);
}

long clEnqueueNDRangeKernel(PARAMETERS) {
	if (is("doubles-wrong") && uses_doubles) return 0;
	if (b == begin_kernel) calls++, calls_of_squarer++;
	int is_due = getenv("STUB_REPEAT") ? calls_of_squarer > 5 : getenv("STUB_AT") && calls == atol(getenv("STUB_AT"));
	if (b == begin_kernel && ((is("residue") && is_due) || (is("wrong") && calls == 2))) flip(a, residue, 4000, 1);
	if (b == begin_kernel && is_due) {
		if (is("tables")) flip(a, tables, 16 * 3 + 5, 16);
		if (is("mailboxes")) flip(a, mailboxes, 8 * 200 + 7, 128);
		if (is("vanish")) return -5;
		if (is("crash")) abort();
		if (is("hang")) is_hung = 1;
	}
	// The first half of a multiplication has no last kernel.
	static int is_pending;
	is_pending |= b == begin_kernel && is_due && is("matrix");
	if (b == end_kernel && is_pending) flip(a, matrix, 16 * 777 + 6, 16), is_pending = 0;
	PASS(clEnqueueNDRangeKernel);
}

long clGetEventInfo(PARAMETERS) {
	if (is_hung) return *(int *)d = 1, 0;
	PASS(clGetEventInfo);
}
